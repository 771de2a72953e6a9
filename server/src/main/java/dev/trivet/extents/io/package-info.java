/**
 * How bulk data moves through memory and onto a disk. This package knows no file format.
 *
 * <p>{@code DiskThreads} keeps blocking I/O off the carriers of virtual threads. {@code
 * DirectWriter} writes data from the buffer that received it. {@code ByteArrays} avoids protobuf's
 * copies.
 */
@NullMarked
package dev.trivet.extents.io;

import org.jspecify.annotations.NullMarked;
