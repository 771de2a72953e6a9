/**
 * Carries out the layout's moves on this node (docs/adr/0008). {@code PartitionFiller} copies the
 * partitions that the node is receiving, and {@code StraySweeper} unlinks the extents of those that
 * it no longer stores. {@code PartitionMoves} joins them.
 *
 * <p>Guarantee: a referenced extent is unlinked only after all three of its holders have confirmed
 * a copy.
 */
@NullMarked
package dev.trivet.extents.moves;

import org.jspecify.annotations.NullMarked;
