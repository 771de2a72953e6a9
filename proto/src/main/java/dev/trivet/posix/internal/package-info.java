/** Rules that nodes and mounts share, and that are not part of the API. */
@NullMarked
package dev.trivet.posix.internal;

import org.jspecify.annotations.NullMarked;
