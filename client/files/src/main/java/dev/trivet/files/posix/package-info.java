/**
 * The {@link dev.trivet.files.posix.FileSystem} interface of a mounted volume, and the POSIX rules
 * that the kernel leaves to a FUSE file system.
 */
@NullMarked
package dev.trivet.files.posix;

import org.jspecify.annotations.NullMarked;
