/**
 * Decodes the kernel's requests into calls of a {@link dev.trivet.mount.posix.FileSystem}, and
 * encodes the results. Start at {@link dev.trivet.mount.internal.requests.VolumeFileSystem}.
 */
@NullMarked
package dev.trivet.mount.internal.requests;

import org.jspecify.annotations.NullMarked;
