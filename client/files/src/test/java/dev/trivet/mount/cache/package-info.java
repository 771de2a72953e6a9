/** Tests of the metadata cache. */
@NullMarked
package dev.trivet.mount.cache;

import org.jspecify.annotations.NullMarked;
