/**
 * The buffers, checksums and pacing of extent I/O. Start with {@code Chunk}.
 *
 * <p>{@code Crc64Nvme} is the checksum of whole payloads, and {@code Inodes} says how many more
 * files fit. {@code CommitPriority} says when background work may run.
 */
@NullMarked
package dev.trivet.extents.internal.io;

import org.jspecify.annotations.NullMarked;
