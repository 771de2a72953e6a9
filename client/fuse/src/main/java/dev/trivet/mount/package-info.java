/**
 * Mounts a volume as a directory of this machine.
 *
 * <p>Start at {@link dev.trivet.mount.VolumeMount}. It joins a {@code VolumeSession} (the right to
 * use the volume), a {@code MountState} (the file system logic) and a {@code VolumeFileSystem},
 * which decodes the requests of {@link dev.trivet.mount.kernel}.
 *
 * <p>The decoders call a {@link dev.trivet.mount.posix.FileSystem}. That of a volume with several
 * mounts is in {@link dev.trivet.mount.shared}; this package has that of an exclusive mount.
 *
 * <p>Such a mount is the only writer of its volume, so it serves calls from its own {@link
 * dev.trivet.mount.cache cache} and appends their changes to an ordered {@link
 * dev.trivet.mount.journal journal}; {@code Changes} ties the two together. File data joins the
 * journal at close, at fsync, or after a few seconds ({@code OpenFile}). After a crash the volume
 * holds a prefix of the journal, which includes everything that was fsynced. With durability {@code
 * close}, every change of names or attributes and every close also waits for the journal.
 *
 * <p>During an outage calls wait without a limit, and so they do while it is unknown whether the
 * session still lives. Once the session is over the mount is fenced: every request fails with EIO
 * until it is unmounted, though open files can still be read from the kernel's page cache.
 *
 * <p>Reads do not update access times (as with {@code noatime}). Other times come from this
 * machine's clock. Locks ({@code flock}, {@code fcntl}) work within the mount. Extended attributes,
 * ACLs, holes and unnamed files need feature level 2.
 *
 * <p>Requests run on virtual threads and may block on the cluster. The package must not know how
 * the cluster stores anything.
 */
@NullMarked
package dev.trivet.mount;

import org.jspecify.annotations.NullMarked;
