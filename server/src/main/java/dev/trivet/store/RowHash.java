package dev.trivet.store;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * A 64-bit hash of one row. The state hash is the sum of all row hashes, so it can be updated
 * incrementally and does not depend on the order of changes. It detects accidents, not attacks.
 */
public final class RowHash {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long K0 = 0xa0761d6478bd642fL;
  private static final long K1 = 0xe7037ed1a0b428dbL;

  private RowHash() {}

  /** The hash of all rows, updated incrementally. */
  static final class Sum {
    private long value;

    Sum(long before) {
      this.value = before;
    }

    long value() {
      return value;
    }

    /** A null value means that the row was, or is, absent. */
    void replace(Table table, byte[] key, byte @Nullable [] before, byte @Nullable [] now) {
      value -= before == null ? 0 : of(table, key, before);
      value += now == null ? 0 : of(table, key, now);
    }
  }

  static long of(Table table, byte[] key, byte[] value) {
    return over(mix(of(table, key) ^ value.length, K1), value);
  }

  /** Digests only the table and key. Part of the stored format. */
  public static long of(Table table, byte[] key) {
    return over(mix(K0 ^ table.id(), K1 ^ key.length), key);
  }

  private static long over(long seed, byte[] bytes) {
    long h = seed;
    int at = 0;
    for (; at + 8 <= bytes.length; at += 8) {
      h = mix(h ^ (long) LONG.get(bytes, at), K1);
    }
    long rest = 0;
    for (int i = at; i < bytes.length; i++) {
      rest = rest << 8 | (bytes[i] & 0xff);
    }
    return mix(h ^ rest, K0 ^ (bytes.length - at));
  }

  private static long mix(long a, long b) {
    long x = a ^ K0;
    long y = b | 1;
    return (x * y) ^ Math.unsignedMultiplyHigh(x, y) ^ Long.rotateLeft(x, 29);
  }
}
