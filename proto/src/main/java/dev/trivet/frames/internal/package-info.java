/** The frames that carry extents. Not part of the API. */
@NullMarked
package dev.trivet.frames.internal;

import org.jspecify.annotations.NullMarked;
