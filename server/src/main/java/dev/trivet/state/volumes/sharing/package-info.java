/**
 * The rows with which the mounts of a volume coordinate: the list of mounts, the feed of changes,
 * delegations, file locks, and the holders of unlinked files.
 *
 * <p>Start at {@link dev.trivet.state.volumes.sharing.MountTable}. The package knows sessions and
 * inodes only by their numbers. Only the apply thread writes.
 */
@NullMarked
package dev.trivet.state.volumes.sharing;

import org.jspecify.annotations.NullMarked;
