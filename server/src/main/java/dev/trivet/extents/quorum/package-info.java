/**
 * Sends the chunks of one upload to its holders, and decides when a majority has them. Start at
 * {@code QuorumWrite}. Each {@code Destination} has a {@code ReplicaStream} with a virtual thread.
 * This package knows no file format.
 */
@NullMarked
package dev.trivet.extents.quorum;

import org.jspecify.annotations.NullMarked;
