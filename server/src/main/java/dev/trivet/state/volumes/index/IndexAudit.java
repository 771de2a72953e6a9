package dev.trivet.state.volumes.index;

import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.store.Cursor;
import dev.trivet.store.RowHash;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the index in one scan and constant memory. Each key and count that the rows imply is added
 * to a sum with a weight from a hash, and each stored one is subtracted.
 */
public final class IndexAudit {
  private static final byte[] START = {};

  private final Rows rows;
  private long sum;

  private IndexAudit(Rows rows) {
    this.rows = rows;
  }

  /** Whether the index agrees with the rows that it covers. These must not change meanwhile. */
  public static boolean isConsistent(Rows rows) {
    IndexAudit audit = new IndexAudit(rows);
    if (FeatureLevel.in(rows) >= FeatureLevel.LARGE_DATA) {
      IndexedRow.TABLES.forEach(audit::addImplied);
    }
    audit.subtractStored();
    return audit.sum == 0;
  }

  private void addImplied(Table table) {
    byte[] backfill = IndexBackfill.position(rows);
    try (Cursor cursor = rows.scan(table, START, null)) {
      while (cursor.next()
          && IndexBackfill.hasPassed(backfill, IndexBackfill.positionOf(table, cursor.key()))) {
        IndexedRow row = IndexedRow.of(table, cursor.key(), cursor.value());
        sum += weigh(row.savedKey(), 1) + weigh(row.sliceKey(), 1);
        IndexedSlice slice = row.slice();
        if (slice != null) {
          ExtentId extent = slice.extent();
          sum +=
              extent == null
                  ? weighTotals(slice.volume(), slice.inlineTotals())
                  : weigh(
                      IndexKeys.usage(slice.volume(), extent),
                      1,
                      slice.length(),
                      slice.savedBytes());
        }
      }
    }
  }

  private void subtractStored() {
    try (Cursor cursor = rows.scan(Table.SPACE_INDEX, START, null)) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        if (key[Long.BYTES] == IndexKeys.USAGE) {
          ExtentRecord counts = ExtentReferences.decode(cursor.value());
          account(
              new ExtentUsage(
                  IndexKeys.volumeOf(key), IndexKeys.extentAtEndOf(key), counts, false));
        } else {
          sum -= weigh(key, 1);
        }
      }
    }
    try (Cursor cursor = rows.scan(Table.EXTENT, START, null)) {
      while (cursor.next()) {
        ExtentRecord counts = ExtentReferences.decode(cursor.value());
        account(new ExtentUsage(counts.getVolumeId(), ExtentId.of(cursor.key()), counts, true));
      }
    }
    SpaceTotals.forEach(
        rows, 0, Integer.MAX_VALUE, (volume, totals) -> sum -= weighTotals(volume, totals));
  }

  /** A usage is stored, and in turn implies a candidate's key and a share of the totals. */
  private void account(ExtentUsage usage) {
    ExtentRecord counts = usage.counts();
    sum -=
        weigh(
            IndexKeys.usage(usage.volume(), usage.id()),
            counts.getSlices(),
            counts.getLiveBytes(),
            counts.getSavedBytes());
    sum += weigh(usage.candidateKey(), 1) + weighTotals(usage.volume(), usage.totals());
  }

  private static long weighTotals(long volume, SpaceTotals totals) {
    return weigh(ByteBuffer.allocate(Long.BYTES).putLong(volume).array(), totals.fields());
  }

  /** A polynomial in the key's hash, so that each count has a weight of its own. */
  private static long weigh(byte @Nullable [] key, long... counts) {
    long hash = key == null ? 0 : RowHash.of(Table.SPACE_INDEX, key) | 1;
    long result = 0;
    for (long count : counts) {
      result = (result + count) * hash;
    }
    return result;
  }
}
