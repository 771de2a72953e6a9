package dev.trivet.extents.internal.io;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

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
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** At 256 * k + b: the effect of byte b that is followed by k zero bytes. */
  private static final long[] TABLES = tables();

  private long register = -1;

  public void update(byte[] bytes, int offset, int length) {
    long crc = register;
    int at = offset;
    int end = offset + length;
    for (; end - at >= STEP_BYTES; at += STEP_BYTES) {
      crc = step(crc ^ (long) LONGS.get(bytes, at), (long) LONGS.get(bytes, at + Long.BYTES));
    }
    for (; at < end; at++) {
      crc = TABLES[(int) ((crc ^ bytes[at]) & 255)] ^ crc >>> 8;
    }
    register = crc;
  }

  /** Adds the remaining bytes of a buffer, whose position does not change. */
  public void update(ByteBuffer buffer) {
    ByteBuffer bytes = buffer.slice().order(ByteOrder.LITTLE_ENDIAN);
    int end = bytes.limit() & -STEP_BYTES;
    long crc = register;
    for (int at = 0; at < end; at += STEP_BYTES) {
      crc = step(crc ^ bytes.getLong(at), bytes.getLong(at + Long.BYTES));
    }
    register = crc;
    byte[] rest = new byte[bytes.limit() - end];
    bytes.get(end, rest);
    update(rest, 0, rest.length);
  }

  /** The second word's lookups do not depend on the previous step, so the CPU overlaps them. */
  private static long step(long first, long second) {
    return lookUp(first, 8 * 256) ^ lookUp(second, 0);
  }

  private static long lookUp(long x, int base) {
    return TABLES[base + 7 * 256 + (int) (x & 255)]
        ^ TABLES[base + 6 * 256 + (int) (x >>> 8 & 255)]
        ^ TABLES[base + 5 * 256 + (int) (x >>> 16 & 255)]
        ^ TABLES[base + 4 * 256 + (int) (x >>> 24 & 255)]
        ^ TABLES[base + 3 * 256 + (int) (x >>> 32 & 255)]
        ^ TABLES[base + 2 * 256 + (int) (x >>> 40 & 255)]
        ^ TABLES[base + 256 + (int) (x >>> 48 & 255)]
        ^ TABLES[base + (int) (x >>> 56)];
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
