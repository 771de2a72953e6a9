/** Tests of disk threads and direct writes. */
@NullMarked
package dev.trivet.extents.io;

import org.jspecify.annotations.NullMarked;
