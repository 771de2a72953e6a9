/**
 * Collections that move to temporary files when they grow, so that the heap of a command does not
 * depend on the amount of data. Start at {@code DiskMap}. Not API.
 */
@NullMarked
package dev.trivet.localio.internal;

import org.jspecify.annotations.NullMarked;
