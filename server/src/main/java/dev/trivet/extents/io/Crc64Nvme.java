package dev.trivet.extents.io;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;

/**
 * CRC-64/NVME, which S3 calls CRC64NVME: polynomial 0xAD93D23594C93659, bits reflected, initial
 * value and final XOR all ones. It processes 16 bytes per step with 16 tables (Kounavis and Berry,
 * "Novel Table Lookup-Based Algorithms for High-Performance CRC Generation").
 *
 * <p>Not thread-safe.
 */
public final class Crc64Nvme {
  private static final long REFLECTED_POLYNOMIAL = Long.reverse(0xAD93D23594C93659L);
  private static final int STEP_BYTES = 2 * Long.BYTES;
  private static final int MAX_COPIED_WORDS = 256;

  /** At 256 * k + b: the effect of byte b that is followed by k zero bytes. */
  private static final long[] TABLES = tables();

  private long register = -1;

  public void update(byte[] bytes, int offset, int length) {
    update(ByteBuffer.wrap(bytes, offset, length));
  }

  /** Adds the remaining bytes of a buffer, whose position does not change. */
  public void update(ByteBuffer buffer) {
    ByteBuffer bytes = buffer.slice().order(ByteOrder.LITTLE_ENDIAN);
    int end = bytes.limit() & -STEP_BYTES;
    LongBuffer source = bytes.asLongBuffer().limit(end / Long.BYTES);
    // Without the optimizing compiler, reading each word from the buffer costs more than a copy.
    long[] words = new long[Math.min(source.limit(), MAX_COPIED_WORDS)];
    long crc = register;
    while (source.hasRemaining()) {
      int count = Math.min(source.remaining(), words.length);
      source.get(words, 0, count);
      crc = steps(crc, words, count);
    }
    for (int at = end; at < bytes.limit(); at++) {
      crc = TABLES[(int) ((crc ^ bytes.get(at)) & 255)] ^ crc >>> 8;
    }
    register = crc;
  }

  /**
   * The second word's lookups do not depend on the previous step, so the CPU overlaps them. They
   * are written out, because the quick compiler would not inline a method of that size.
   */
  private static long steps(long start, long[] words, int count) {
    long crc = start;
    for (int i = 0; i < count; i += 2) {
      long first = crc ^ words[i];
      long second = words[i + 1];
      crc =
          TABLES[7 * 256 + ((int) second & 255)]
              ^ TABLES[6 * 256 + ((int) (second >>> 8) & 255)]
              ^ TABLES[5 * 256 + ((int) (second >>> 16) & 255)]
              ^ TABLES[4 * 256 + ((int) (second >>> 24) & 255)]
              ^ TABLES[3 * 256 + ((int) (second >>> 32) & 255)]
              ^ TABLES[2 * 256 + ((int) (second >>> 40) & 255)]
              ^ TABLES[256 + ((int) (second >>> 48) & 255)]
              ^ TABLES[(int) (second >>> 56) & 255]
              ^ TABLES[15 * 256 + ((int) first & 255)]
              ^ TABLES[14 * 256 + ((int) (first >>> 8) & 255)]
              ^ TABLES[13 * 256 + ((int) (first >>> 16) & 255)]
              ^ TABLES[12 * 256 + ((int) (first >>> 24) & 255)]
              ^ TABLES[11 * 256 + ((int) (first >>> 32) & 255)]
              ^ TABLES[10 * 256 + ((int) (first >>> 40) & 255)]
              ^ TABLES[9 * 256 + ((int) (first >>> 48) & 255)]
              ^ TABLES[8 * 256 + ((int) (first >>> 56) & 255)];
    }
    return crc;
  }

  /** The checksum of all bytes so far; 0 before the first. */
  public long value() {
    return ~register;
  }

  private static long[] tables() {
    long[] tables = new long[STEP_BYTES * 256];
    for (int b = 0; b < 256; b++) {
      long crc = b;
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc & 1) == 0 ? crc >>> 1 : crc >>> 1 ^ REFLECTED_POLYNOMIAL;
      }
      tables[b] = crc;
    }
    for (int i = 256; i < tables.length; i++) {
      long shorter = tables[i - 256];
      tables[i] = tables[(int) (shorter & 255)] ^ shorter >>> 8;
    }
    return tables;
  }
}
