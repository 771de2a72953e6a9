package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * An open extent file. Header and trailer are verified when it is opened, and each block before any
 * of its bytes is returned. Block checksums are read from the file each time, so an open extent
 * takes the same memory whatever its size.
 *
 * <p>Thread-safe.
 */
final class ExtentReader implements AutoCloseable {
  private final Disk disk;
  private final ExtentId id;
  private final FileChannel channel;
  private final long beganMillis;
  private final int blockBytes;
  private final int payloadOffset;
  private final long size;
  private final long crc64;

  private ExtentReader(Disk disk, ExtentId id, FileChannel channel, boolean salvages)
      throws IOException {
    this.disk = disk;
    this.id = id;
    this.channel = channel;
    long fileBytes = channel.size();
    ByteBuffer header = get(0, ExtentFormat.HEADER_BYTES);
    ByteBuffer tail = get(fileBytes - ExtentFormat.TAIL_BYTES, ExtentFormat.TAIL_BYTES);
    // An intact header of another extent or version is never overruled.
    boolean trustsHeader = !salvages || ExtentFormat.hasChecksum(header);
    beganMillis = trustsHeader ? ExtentFormat.beganMillis(header, id) : 0;
    int version =
        trustsHeader ? ExtentFormat.version(header) : ExtentFormat.versionOf(tail, fileBytes, id);
    blockBytes = ExtentFormat.blockBytes(version);
    payloadOffset = ExtentFormat.payloadOffset(version);
    size =
        salvages
            ? salvageSize(version, tail, fileBytes)
            : ExtentFormat.payloadBytes(version, tail, fileBytes, id);
    ByteBuffer trailer = get(payloadOffset + size, ExtentFormat.trailerBytes(version, size));
    if (!salvages) {
      ExtentFormat.checkPadding(get(header.limit(), payloadOffset - header.limit()), id);
    }
    if (!salvages || !trustsHeader) {
      ExtentFormat.check(trailer, id);
    }
    crc64 = ExtentFormat.crc64(trailer);
  }

  /** The size that the file's length implies, if the tail or the first checksum confirms it. */
  private long salvageSize(int version, ByteBuffer tail, long fileBytes) throws IOException {
    long implied = ExtentFormat.impliedPayloadBytes(version, fileBytes);
    return implied > 0 && (tail.getLong(0) == implied || hasFirstChecksumAfter(implied))
        ? implied
        : ExtentFormat.payloadBytes(version, tail, fileBytes, id);
  }

  private boolean hasFirstChecksumAfter(long payloadBytes) throws IOException {
    CRC32C crc = new CRC32C();
    crc.update(get(payloadOffset, (int) Math.min(payloadBytes, blockBytes)));
    return (int) crc.getValue() == get(payloadOffset + payloadBytes, Integer.BYTES).getInt();
  }

  /**
   * Opens a file.
   *
   * @throws IOException when it cannot be read
   * @throws dev.trivet.errors.TrivetException {@code DATA_CORRUPT}, {@code DATA_TOO_NEW} or {@code
   *     DATA_TOO_OLD}
   */
  static ExtentReader open(Disk disk, Path file, ExtentId id) throws IOException {
    return open(disk, file, id, /* salvages= */ false);
  }

  /**
   * Opens a damaged file, as long as either its header or its trailer is intact. Each block is
   * still verified, but {@link #crc64} may be wrong.
   */
  static ExtentReader salvage(Disk disk, Path file, ExtentId id) throws IOException {
    return open(disk, file, id, /* salvages= */ true);
  }

  private static ExtentReader open(Disk disk, Path file, ExtentId id, boolean salvages)
      throws IOException {
    try {
      return disk.call(() -> {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        try {
          return new ExtentReader(disk, id, channel, salvages);
        } catch (IOException | RuntimeException e) {
          channel.close();
          throw e;
        }
      });
    } catch (IOException e) {
      if (Disk.isUnreadable(e)) {
        throw ExtentFormat.unreadable(id, e);
      }
      throw e;
    }
  }

  long size() {
    return size;
  }

  long crc64() {
    return crc64;
  }

  /** Log time when the upload began. */
  long beganMillis() {
    return beganMillis;
  }

  /** Passes a range to the sink in order, in pieces of at most 256 KiB. */
  void read(long offset, long length, ExtentStorage.Sink sink) {
    requireRange(offset, length);
    long end = offset + length;
    long at = offset;
    while (at < end) {
      ByteString piece = piece(at, end, ByteString::copyFrom);
      sink.accept(piece);
      at += piece.size();
    }
  }

  /** Fills a buffer. After a failure, the bytes before its position are valid. */
  void readInto(long offset, ByteBuffer target) {
    requireRange(offset, target.remaining());
    long end = offset + target.remaining();
    while (target.hasRemaining()) {
      long from = end - target.remaining();
      if (!tryPieceWithoutCopy(from, target)) {
        var _ = piece(from, end, target::put);
      }
    }
  }

  /** Reads a whole piece into the target, and advances its position up to the first bad block. */
  private boolean tryPieceWithoutCopy(long from, ByteBuffer target) {
    if (!target.isDirect() || from % blockBytes != 0 || target.remaining() < Disk.BUFFER_BYTES) {
      return false;
    }
    ByteBuffer piece = target.slice(target.position(), Disk.BUFFER_BYTES);
    try {
      ByteBuffer intact = disk.callInPlace(() -> verified(piece, from, from + piece.capacity()));
      target.position(target.position() + intact.remaining());
      return true;
    } catch (IOException _) {
      // The caller reads the piece again, which finds and reports the bad block.
      return false;
    }
  }

  private void requireRange(long offset, long length) {
    if (offset < 0 || length < 0 || offset > size - length) {
      throw ErrorCode.INVALID_RANGE.exception(
          "the extent has " + size + " bytes; requested " + length + " at " + offset);
    }
  }

  /** False once it is closed, which interrupting any reading thread does too. */
  boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      LocalExtents.LOG.warn("closing extent {} failed", id, e);
    }
  }

  /** A non-empty prefix of the range. It ends before a bad block, which no other node may have. */
  private <T> T piece(long from, long to, Function<ByteBuffer, T> copy) {
    try {
      return disk.withBuffer(buffer -> copy.apply(verified(buffer, from, to)));
    } catch (IOException e) {
      long firstBlockEnd = roundUp(from + 1);
      if (to > firstBlockEnd) {
        // A later block may be the bad one.
        return piece(from, firstBlockEnd, copy);
      }
      throw Disk.isUnreadable(e)
          ? ExtentFormat.unreadable(id, e)
          : Disk.failure("reading extent " + id, e);
    }
  }

  private ByteBuffer verified(ByteBuffer buffer, long from, long to) throws IOException {
    long start = from - from % blockBytes;
    int length = (int) Math.min(roundUp(to) - start, buffer.capacity());
    fill(buffer.limit(length), payloadOffset + start);
    long first = start / blockBytes;
    ByteBuffer checksums =
        get(payloadOffset + size + 4 * first, 4 * Math.ceilDiv(length, blockBytes));
    CRC32C crc = new CRC32C();
    int intact = 0;
    while (intact < length) {
      int next = Math.min(length, intact + blockBytes);
      crc.reset();
      crc.update(buffer.limit(next).position(intact));
      if ((int) crc.getValue() != checksums.getInt()) {
        break;
      }
      intact = next;
    }
    if (intact == 0) {
      throw ExtentFormat.corrupt(id, "block " + first + " does not have its checksum");
    }
    buffer.limit((int) Math.min(intact, to - start)).position((int) (from - start));
    return buffer;
  }

  /** Up to the end of the block, or of the payload. */
  private long roundUp(long offset) {
    return Math.min(size, Math.ceilDiv(offset, blockBytes) * blockBytes);
  }

  private ByteBuffer get(long position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    fill(bytes, position);
    return bytes.flip();
  }

  private void fill(ByteBuffer empty, long position) throws IOException {
    while (empty.hasRemaining()) {
      long from = position + empty.position();
      if (from < 0 || channel.read(empty, from) < 0) {
        throw ExtentFormat.corrupt(id, "its file has " + channel.size() + " bytes only");
      }
    }
  }
}
