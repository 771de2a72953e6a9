/**
 * Mounts a volume as a directory of this machine.
 *
 * <p>Start at {@link dev.trivet.mount.VolumeMount}. It joins the file system of {@code
 * dev.trivet.files} to the {@link dev.trivet.mount.kernel kernel}, whose requests {@code
 * dev.trivet.mount.requests} decodes. On a shared volume, {@code dev.trivet.mount.shared} keeps the
 * kernel's caches coherent.
 *
 * <p>During an outage calls wait without a limit, and so they do while it is unknown whether the
 * session still lives. Once the session is over the mount is fenced: every request fails with EIO
 * until it is unmounted, though open files can still be read from the kernel's page cache.
 *
 * <p>Reads do not update access times (as with {@code noatime}). Other times come from this
 * machine's clock. Locks ({@code flock}, {@code fcntl}) work within the mount.
 *
 * <p>Requests run on virtual threads and may block on the cluster. The package must not know how
 * the cluster stores anything.
 */
@NullMarked
package dev.trivet.mount;

import org.jspecify.annotations.NullMarked;
