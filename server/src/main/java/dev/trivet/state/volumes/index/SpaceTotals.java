package dev.trivet.state.volumes.index;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/**
 * The sums over one volume's slices. They are a row of the meta table unless all are zero.
 *
 * @param liveBytes of the live and saved slices in extents
 * @param deadBytes the rest of those extents
 * @param snapshotBytes an upper bound of what only snapshots hold
 * @param inlineBytes of the inline slices that are worth moving, including their rows' overhead
 * @param smallExtents the number of extents that are worth merging
 */
public record SpaceTotals(
    long liveBytes, long deadBytes, long snapshotBytes, long inlineBytes, long smallExtents) {
  static final SpaceTotals ZERO = new SpaceTotals(0, 0, 0, 0, 0);

  private static final byte[] PREFIX = "space/".getBytes(US_ASCII);

  /** Exact once the index is {@linkplain SpaceIndex#isComplete complete}. */
  public static SpaceTotals of(Rows rows, long volume) {
    byte[] row = rows.get(Table.META, key(volume));
    return row == null ? ZERO : decode(row);
  }

  /** Visits the totals of a limited number of volumes, from an id on. */
  public static void forEach(
      Rows rows, long from, int limit, BiConsumer<Long, SpaceTotals> visitor) {
    try (Cursor cursor = rows.scan(Table.META, key(from), key(-1))) {
      for (int count = 0; count < limit && cursor.next(); count++) {
        visitor.accept(
            ByteBuffer.wrap(cursor.key()).getLong(PREFIX.length), decode(cursor.value()));
      }
    }
  }

  /** Adds other totals if the sign is 1, and subtracts them if it is -1. */
  SpaceTotals plus(int sign, SpaceTotals other) {
    return new SpaceTotals(
        liveBytes + sign * other.liveBytes,
        deadBytes + sign * other.deadBytes,
        snapshotBytes + sign * other.snapshotBytes,
        inlineBytes + sign * other.inlineBytes,
        smallExtents + sign * other.smallExtents);
  }

  long[] fields() {
    return new long[] {liveBytes, deadBytes, snapshotBytes, inlineBytes, smallExtents};
  }

  void store(Batch rows, long volume) {
    if (equals(ZERO)) {
      rows.delete(Table.META, key(volume));
      return;
    }
    long[] fields = fields();
    ByteBuffer row = ByteBuffer.allocate(fields.length * Long.BYTES);
    row.asLongBuffer().put(fields);
    rows.put(Table.META, key(volume), row.array());
  }

  private static SpaceTotals decode(byte[] value) {
    ByteBuffer row = ByteBuffer.wrap(value);
    return new SpaceTotals(
        row.getLong(), row.getLong(), row.getLong(), row.getLong(), row.getLong());
  }

  private static byte[] key(long volume) {
    return ByteBuffer.allocate(PREFIX.length + Long.BYTES).put(PREFIX).putLong(volume).array();
  }
}
