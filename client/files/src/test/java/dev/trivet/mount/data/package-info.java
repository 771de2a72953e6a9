/** Tests of reading and uploading stored data. */
@NullMarked
package dev.trivet.mount.data;

import org.jspecify.annotations.NullMarked;
