package dev.trivet.state.volumes.index;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Batch;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/**
 * The size of the inodes, names and extended attributes that are saved for a volume's snapshots. It
 * is a row of the meta table unless it is zero. Rows that were saved below feature level 11 were
 * not counted, so the figure is at most the true one.
 */
public final class SavedMetadata {
  private static final byte[] PREFIX = "saved/".getBytes(US_ASCII);

  private SavedMetadata() {}

  public static long bytesOf(Rows rows, long volume) {
    byte[] row = rows.get(Table.META, key(volume));
    return row == null ? 0 : Longs.fromByteArray(row);
  }

  static void add(Batch rows, long volume, long bytes) {
    if (FeatureLevel.in(rows) < FeatureLevel.VERSION_0_8) {
      return;
    }
    long sum = bytesOf(rows, volume) + bytes;
    if (sum > 0) {
      rows.put(Table.META, key(volume), Longs.toByteArray(sum));
    } else {
      rows.delete(Table.META, key(volume));
    }
  }

  private static byte[] key(long volume) {
    return Bytes.concat(PREFIX, Longs.toByteArray(volume));
  }
}
