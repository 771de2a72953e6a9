/** Tests of reading and uploading stored data. */
@NullMarked
package dev.trivet.files.data;

import org.jspecify.annotations.NullMarked;
