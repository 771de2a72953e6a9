/**
 * The file system of a mounted volume, independent of FUSE.
 *
 * <p>Start at {@link dev.trivet.files.VolumeFiles}. It serves calls from its own {@link
 * dev.trivet.files.cache cache} and appends their {@link dev.trivet.files.changes changes} to an
 * ordered {@link dev.trivet.files.queue queue}. File data joins the queue at close, at fsync, or
 * after a few seconds. After a crash the volume holds a prefix of the queue, which includes
 * everything that was fsynced. With durability {@code close}, every change of names or attributes
 * and every close also waits for the queue.
 *
 * <p>The same code serves exclusive and shared volumes. They differ in which inodes the mount owns,
 * and {@link dev.trivet.files.sharing} decides that.
 */
@NullMarked
package dev.trivet.files;

import org.jspecify.annotations.NullMarked;
