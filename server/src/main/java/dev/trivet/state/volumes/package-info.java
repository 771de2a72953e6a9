/**
 * Volumes: POSIX file systems whose inodes, directory entries and slices are rows.
 *
 * <p>Start reading at {@code Mutations}, which checks the session and applies one command's
 * operations atomically through a {@code VolumeWriter}. The operations are in {@code
 * NameOperations}, {@code FileOperations} and so on. {@code VolumeCommands} creates and deletes
 * volumes, {@code SessionCommands} attaches mounts, {@code VolumeGarbageCollector} deletes large
 * files and volumes in steps, and {@code VolumeQueries} serves reads. An operation on very many
 * slices leaves {@code DeferredWork}, which readers skip with the package {@code slices}.
 *
 * <p>{@code Snapshots}, {@code Clones} and {@code Rollback} build on the package {@code layers},
 * which shares rows. Files are therefore read through a {@code VolumeView}.
 *
 * <p>A shared volume has several sessions. The package {@code sharing} lists them and holds the
 * feed of changes that they follow, and {@code MountUpdates} applies their acknowledgements and
 * locks.
 *
 * <p>Guarantees: any other volume has at most one session. Only mutations of a live session are
 * applied. A rejected command changes no file. Each slice that names an extent holds one reference
 * to it.
 *
 * <p>File permissions are checked by the mount's kernel, not here. Only the apply thread writes.
 */
@NullMarked
package dev.trivet.state.volumes;

import org.jspecify.annotations.NullMarked;
