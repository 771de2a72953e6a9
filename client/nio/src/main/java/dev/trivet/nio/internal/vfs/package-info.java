/**
 * What the kernel's virtual file system does for a FUSE mount: it resolves paths, serializes the
 * changes of each inode, caches blocks and reports changes. The rules of files and names are those
 * of the mount's core.
 *
 * <p>Start at {@link dev.trivet.nio.internal.vfs.Volume}. Only the threads of {@code Calls} wait in
 * the core, so a program's interrupts never reach it. {@code Sessions} replaces a session that has
 * ended, and {@code Losses} reports what that has cost.
 */
@NullMarked
package dev.trivet.nio.internal.vfs;

import org.jspecify.annotations.NullMarked;
