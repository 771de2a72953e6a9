/**
 * How bulk data moves through memory and onto a disk. This package knows no file format.
 *
 * <p>{@code DiskThreads} keeps blocking I/O off the carriers of virtual threads. {@code
 * DirectWriter} writes a {@code Chunk} from the buffer that received it. {@code ByteArrays} avoids
 * protobuf's copies. {@code Crc64Nvme} is the checksum of whole payloads, and {@code Inodes} says
 * how many more files fit. {@code CommitPriority} says when background work may run.
 */
@NullMarked
package dev.trivet.extents.io;

import org.jspecify.annotations.NullMarked;
