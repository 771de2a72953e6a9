/**
 * Keeps the kernel's caches coherent with the other mounts of a shared volume.
 *
 * <p>Start at {@link dev.trivet.mount.shared.SharedMount}, which passes their changes from the file
 * system to {@link dev.trivet.mount.shared.KernelPages}. The protocol among the mounts is in {@link
 * dev.trivet.files.sharing}.
 */
@NullMarked
package dev.trivet.mount.shared;

import org.jspecify.annotations.NullMarked;
