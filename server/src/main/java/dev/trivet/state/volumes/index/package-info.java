/**
 * The space index, which lets the cleaner and the deletion of snapshots find their work without a
 * scan. It exists from feature level 7 on. Start at {@link
 * dev.trivet.state.volumes.index.SpaceIndex}; {@code IndexKeys} has the format.
 *
 * <p>The index is a function of the slices and the saved rows. {@link
 * dev.trivet.state.volumes.index.IndexUpdater} observes the writes to those tables, so commands
 * need not know about it, and {@link dev.trivet.state.volumes.index.IndexBackfill} adds the rows
 * that are older than the level.
 *
 * <p>The index only suggests work. Whether a slice is moved, a saved row is deleted or an extent is
 * garbage is decided from the rows themselves, so a wrong index cannot lose data.
 */
@NullMarked
package dev.trivet.state.volumes.index;

import org.jspecify.annotations.NullMarked;
