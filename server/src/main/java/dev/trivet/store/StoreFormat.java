package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * The format number of a store: 3 at feature level 0, and one more for each level. A build opens
 * only the formats of the levels that it supports.
 */
public final class StoreFormat {
  /** The format of a new store. */
  static final byte BASE = 3;

  /** The highest format that this build opens. */
  static final byte NEWEST = 14;

  static final byte[] KEY = "format".getBytes(UTF_8);

  private StoreFormat() {}

  /** Records the format of a feature level, atomically with the rest of the batch. */
  public static void raise(Batch batch, int featureLevel) {
    int format = BASE + featureLevel;
    if (format > NEWEST) {
      throw new IllegalArgumentException("feature level " + featureLevel + " has no store format");
    }
    batch.put(Table.LOCAL, KEY, new byte[] {(byte) format});
  }
}
