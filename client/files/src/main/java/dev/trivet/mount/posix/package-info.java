/**
 * The {@link dev.trivet.mount.posix.FileSystem} interface of a mounted volume, and the POSIX rules
 * that the kernel leaves to a FUSE file system.
 */
@NullMarked
package dev.trivet.mount.posix;

import org.jspecify.annotations.NullMarked;
