/** Tests of the metadata cache. */
@NullMarked
package dev.trivet.files.cache;

import org.jspecify.annotations.NullMarked;
