package dev.trivet.store;

import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.zip.CRC32C;

/**
 * Verifies a log record: a buffer whose last four bytes are the big-endian CRC-32C (RFC 3720, 12.1)
 * of the bytes before them.
 */
public final class RecordChecksum {
  public static final int BYTES = Integer.BYTES;

  /**
   * The Castagnoli polynomial, bit-reversed to match the order in which bits enter the checksum.
   */
  private static final int POLYNOMIAL = 0x82f63b78;

  private RecordChecksum() {}

  public static boolean isRight(ByteBuffer record) {
    return difference(record) == 0;
  }

  /**
   * The offset of the byte in which flipping one bit would make the checksum match, if any.
   *
   * <p>A CRC is linear: the effect of a bit depends only on how many bits follow it. In a record of
   * n bits, other damage looks like a single flipped bit with probability n / 2^32, or one in 8,000
   * for 64 KiB.
   */
  public static OptionalInt flippedByte(ByteBuffer record) {
    int difference = difference(record);
    int covered = record.limit() - BYTES;
    if (Integer.bitCount(difference) == 1) {
      return OptionalInt.of(covered + Integer.numberOfLeadingZeros(difference) / Byte.SIZE);
    }
    int change = POLYNOMIAL;
    for (int bit = covered * Byte.SIZE - 1; bit >= 0; bit--) {
      if (change == difference) {
        return OptionalInt.of(bit / Byte.SIZE);
      }
      change = (change >>> 1) ^ ((change & 1) * POLYNOMIAL);
    }
    return OptionalInt.empty();
  }

  private static int difference(ByteBuffer record) {
    int covered = record.limit() - BYTES;
    CRC32C checksum = new CRC32C();
    checksum.update(record.slice(0, covered));
    return (int) checksum.getValue() ^ record.getInt(covered);
  }
}
