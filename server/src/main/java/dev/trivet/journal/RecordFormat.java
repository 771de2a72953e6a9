package dev.trivet.journal;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.store.RecordChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A record in a segment: the manifest's marker (8 bytes), the payload's length (4) and CRC32C (4),
 * a {@code JournalAppend}, and zeros up to the next block. Records share no block, so a torn write
 * cannot damage an acknowledged record, and those after a damaged one can be found.
 */
final class RecordFormat {
  static final int BLOCK_BYTES = 4096;
  private static final int HEADER_BYTES = 16;

  /** The four numbers that precede the entries, at their longest and with their tags. */
  private static final int NUMBERS_BYTES = 44;

  private RecordFormat() {}

  static int sizeOf(JournalAppend append) {
    return Math.ceilDiv(HEADER_BYTES + append.getSerializedSize(), BLOCK_BYTES) * BLOCK_BYTES;
  }

  static ByteBuffer encode(long marker, JournalAppend append) throws IOException {
    int length = append.getSerializedSize();
    byte[] bytes = new byte[sizeOf(append)];
    append.writeTo(CodedOutputStream.newInstance(bytes, HEADER_BYTES, length));
    ByteBuffer record = ByteBuffer.wrap(bytes);
    return record
        .putLong(0, marker)
        .putInt(8, length)
        .putInt(12, checksum(record.slice(HEADER_BYTES, length)));
  }

  /** Null unless an intact record starts at the offset. */
  static @Nullable JournalAppend decode(long marker, ByteBuffer bytes, int offset)
      throws IOException {
    int length = bytes.getInt(offset + 8);
    if (bytes.getLong(offset) != marker
        || length <= 0
        || length > bytes.limit() - offset - HEADER_BYTES) {
      return null;
    }
    ByteBuffer payload = bytes.slice(offset + HEADER_BYTES, length);
    return checksum(payload.duplicate()) == bytes.getInt(offset + 12)
        ? JournalAppend.parseFrom(payload)
        : null;
  }

  /**
   * The record that a single flipped bit has damaged, or null. It only tells which entries are
   * lost: a torn write can pass for such a record by chance, so the content must not be replayed.
   */
  static @Nullable JournalAppend decodeFlipped(long marker, ByteBuffer bytes, int offset) {
    if (Long.bitCount(bytes.getLong(offset) ^ marker) > 1) {
      return null;
    }
    int size = bytes.limit() - offset;
    ByteBuffer copy = ByteBuffer.allocate(size).put(0, bytes, offset, size);
    return IntStream.concat(IntStream.range(0, HEADER_BYTES), flippedPayloadByte(copy).stream())
        .flatMap(at -> IntStream.range(at * Byte.SIZE, (at + 1) * Byte.SIZE))
        .mapToObj(bit -> decodeWithFlip(marker, copy, bit))
        .flatMap(Optional::stream)
        .findFirst()
        .orElse(null);
  }

  private static OptionalInt flippedPayloadByte(ByteBuffer record) {
    int length = record.getInt(8);
    if (length <= 0 || length > record.limit() - HEADER_BYTES) {
      return OptionalInt.empty();
    }
    ByteBuffer checked =
        ByteBuffer.allocate(length + RecordChecksum.BYTES)
            .put(0, record, HEADER_BYTES, length)
            .putInt(length, record.getInt(12));
    return RecordChecksum.flippedByte(checked).stream()
        .filter(at -> at < length)
        .map(at -> HEADER_BYTES + at)
        .findFirst();
  }

  private static Optional<JournalAppend> decodeWithFlip(long marker, ByteBuffer record, int bit) {
    int at = bit / Byte.SIZE;
    byte found = record.get(at);
    try {
      return Optional.ofNullable(
          decode(marker, record.put(at, (byte) (found ^ (1 << (bit % Byte.SIZE)))), 0));
    } catch (IOException _) {
      return Optional.empty();
    } finally {
      record.put(at, found);
    }
  }

  /**
   * The unverified numbers at the start of a record that is not intact; null without the marker.
   */
  static @Nullable JournalAppend decodeStart(long marker, ByteBuffer bytes, int offset) {
    if (bytes.getLong(offset) != marker) {
      return null;
    }
    JournalAppend.Builder start = JournalAppend.newBuilder();
    try {
      start.mergeFrom(
          CodedInputStream.newInstance(bytes.slice(offset + HEADER_BYTES, NUMBERS_BYTES)));
    } catch (IOException _) {
      // The entries are cut off, and the fields before them have been read.
    }
    return start.build();
  }

  private static int checksum(ByteBuffer payload) {
    CRC32C checksum = new CRC32C();
    checksum.update(payload);
    return (int) checksum.getValue();
  }
}
