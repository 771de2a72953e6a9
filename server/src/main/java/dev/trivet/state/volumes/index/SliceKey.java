package dev.trivet.state.volumes.index;

import java.nio.ByteBuffer;
import java.util.Comparator;

/**
 * Identifies a slice within its volume. Keys sort in file order, the live slices first.
 *
 * @param generation under which the slice is saved; 0 for a live one
 * @param content the number under which its file's slices are stored
 */
public record SliceKey(long generation, long content, long offset) implements Comparable<SliceKey> {
  static final int BYTES = 3 * Long.BYTES;

  private static final Comparator<SliceKey> ORDER =
      Comparator.comparingLong(SliceKey::generation)
          .thenComparingLong(SliceKey::content)
          .thenComparingLong(SliceKey::offset);

  static SliceKey atEndOf(byte[] indexKey) {
    ByteBuffer fields = ByteBuffer.wrap(indexKey, indexKey.length - BYTES, BYTES);
    return new SliceKey(fields.getLong(), fields.getLong(), fields.getLong());
  }

  byte[] toBytes() {
    return ByteBuffer.allocate(BYTES).putLong(generation).putLong(content).putLong(offset).array();
  }

  @Override
  public int compareTo(SliceKey other) {
    return ORDER.compare(this, other);
  }
}
