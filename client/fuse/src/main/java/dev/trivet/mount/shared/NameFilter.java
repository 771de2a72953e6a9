package dev.trivet.mount.shared;

import com.google.protobuf.ByteString;
import java.util.BitSet;

/**
 * A Bloom filter of all names that a directory has ever had. It saves the request for the lookup
 * that precedes each creation, until the directory has had some thousand names. Not thread-safe.
 */
final class NameFilter {
  private static final int INDEX_BITS = 13;
  private static final int BITS = 1 << INDEX_BITS;
  static final int HEAP_BYTES = BITS / Byte.SIZE + 160;

  private final BitSet bits = new BitSet(BITS);

  void add(ByteString name) {
    bits.set(index(name, 1));
    bits.set(index(name, 2));
  }

  boolean mayContain(ByteString name) {
    return bits.get(index(name, 1)) && bits.get(index(name, 2));
  }

  private static int index(ByteString name, int number) {
    long mixed = name.hashCode() * 0x9E3779B97F4A7C15L;
    return (int) (mixed >>> (Long.SIZE - number * INDEX_BITS)) & (BITS - 1);
  }
}
