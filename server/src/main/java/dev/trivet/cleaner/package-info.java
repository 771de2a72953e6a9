/**
 * Reclaims the space of overwritten volume data, and packs small files and objects into extents.
 *
 * <p>Extents are immutable, so an extent stays on disk while any slice uses a byte of it. The
 * leader's {@link dev.trivet.cleaner.Cleaner} picks a volume that has changed and runs a pass over
 * it: {@code IndexedPass} takes the extents to empty from the space index, and {@code SliceCopier}
 * copies their slices into new extents and proposes the moves. The cleaner waits while the data of
 * an old release is being indexed.
 *
 * <p>Between those steps, a {@code RewriteRound} empties extents whatever share of them is live:
 * for {@code Rescue} those that have no intact copy, and for {@code Eraser} those that hold deleted
 * data.
 *
 * <p>Nothing here is needed for safety or survives a restart. The state machine checks each move
 * ({@link dev.trivet.state.volumes.SliceMoves}), and the sweeper deletes the emptied extents.
 */
@NullMarked
package dev.trivet.cleaner;

import org.jspecify.annotations.NullMarked;
