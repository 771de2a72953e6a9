/**
 * Decodes the kernel's requests into calls of a {@link dev.trivet.files.posix.FileSystem}, and
 * encodes the results. Start at {@link dev.trivet.mount.requests.VolumeFileSystem}.
 */
@NullMarked
package dev.trivet.mount.requests;

import org.jspecify.annotations.NullMarked;
