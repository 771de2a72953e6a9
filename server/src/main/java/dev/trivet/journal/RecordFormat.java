package dev.trivet.journal;

import com.google.protobuf.CodedOutputStream;
import dev.trivet.proto.journal.JournalAppend;
import java.io.IOException;
import java.nio.ByteBuffer;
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

  private static int checksum(ByteBuffer payload) {
    CRC32C checksum = new CRC32C();
    checksum.update(payload);
    return (int) checksum.getValue();
  }
}
