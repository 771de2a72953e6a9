/**
 * One of several mounts of a shared volume.
 *
 * <p>Start at {@link dev.trivet.mount.shared.SharedMount}. While it is the volume's only mount it
 * serves requests with the file system of an exclusive one. Otherwise it uses {@code
 * SharedFileSystem}, in which the cluster decides each change.
 *
 * <p>The cluster numbers the changes of a volume. {@code ChangeFollower} applies them to this
 * mount's cache and the kernel's, and {@code Acknowledger} then acknowledges them. A call that
 * changes a name, and the close of a written file, return only when every other mount has
 * acknowledged the change or lost its session. So whatever is cached may be served without a
 * request, as long as the session is certainly live; the caller checks that before it responds.
 *
 * <p>The package knows the cluster only through {@link dev.trivet.mount.shared.SharedSession}.
 */
@NullMarked
package dev.trivet.mount.shared;

import org.jspecify.annotations.NullMarked;
