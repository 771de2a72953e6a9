package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.backup.ChunkWriter;
import dev.trivet.state.backup.RowRanges;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.ChangeTracker;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Divides a volume's tables into ranges for one backup, and skips those that an earlier backup has.
 * A range holds the rows of 65,536 inode numbers, or all rows that are saved for snapshots.
 *
 * <p>A table has ranges only while its rows in a backup follow from its own rows. The exception is
 * the excerpt that a slice refers to. An old one has the right bytes, but it may also have bytes
 * that were deleted since, so a range with a slice in such an extent is read again.
 */
final class VolumeRanges {
  /** This much of a row's value counts as a further row. */
  private static final int ROW_BYTES = 1024;

  /** Adds the rows between two keys. */
  interface Copier {
    /** Returns false if it has noted more about them than their chunks hold. */
    boolean copy(byte[] from, byte[] to);
  }

  private final Rows rows;
  private final VolumeRecord volume;
  private final ChunkWriter out;

  /** The ranges with a slice in an extent that has deleted data; null until it is needed. */
  private @Nullable Set<ByteString> besideDeleted;

  VolumeRanges(Rows rows, VolumeRecord volume, ChunkWriter out) {
    this.rows = rows;
    this.volume = volume;
    this.out = out;
  }

  /** Adds all of the volume's rows in a table. */
  void add(Table table, Copier copier) {
    byte[] from = VolumeRows.number(volume.getId());
    byte[] end = VolumeRows.number(volume.getId() + 1);
    RowRanges ranges = out.ranges();
    if (ranges == null || !isSelfContained(table, from, end)) {
      var _ = copier.copy(from, end);
      return;
    }
    int length = table == Table.SAVED_ROW ? Long.BYTES : ChangeTracker.RANGE_BYTES;
    for (byte[] key = firstKey(table, from, end); key != null; key = firstKey(table, from, end)) {
      byte[] prefix = Arrays.copyOf(key, length);
      byte[] first = key;
      byte[] to = behind(prefix);
      ByteString id = RowRanges.idOf(table, prefix);
      if (ranges.isKnown(id)
          && ranges.isUnchanged(table, prefix)
          && !(hasSlices(table) && besideDeleted(ranges).contains(id))) {
        out.addUnchanged(id);
      } else if (isLarge(table, first, to, ranges.minRows())) {
        out.addRange(id, () -> copier.copy(first, to));
      } else {
        var _ = copier.copy(first, to);
      }
      from = to;
    }
  }

  /** A clone shows its origin's rows, and a sweep hides the slices of deleted files. */
  private boolean isSelfContained(Table table, byte[] from, byte[] end) {
    return volume.getSnapshots().getOriginVolumeId() == 0
        && (!hasSlices(table)
            || (SpaceIndex.isComplete(rows) && firstKey(Table.SWEEP, from, end) == null));
  }

  private static boolean hasSlices(Table table) {
    return table == Table.SLICE || table == Table.SAVED_ROW;
  }

  private byte @Nullable [] firstKey(Table table, byte[] from, byte[] end) {
    if (Arrays.compareUnsigned(from, end) >= 0) {
      return null;
    }
    try (Cursor cursor = rows.scan(table, from, end)) {
      return cursor.next() ? cursor.key() : null;
    }
  }

  /** The least key above all with this prefix. No volume's id consists only of ones. */
  private static byte[] behind(byte[] prefix) {
    int length = prefix.length;
    while (prefix[length - 1] == (byte) 0xff) {
      length--;
    }
    byte[] behind = Arrays.copyOf(prefix, length);
    behind[length - 1]++;
    return behind;
  }

  private boolean isLarge(Table table, byte[] from, byte[] to, int minRows) {
    long count = 0;
    try (Cursor cursor = rows.scan(table, from, to)) {
      while (count < minRows && cursor.next()) {
        count += 1 + cursor.value().length / ROW_BYTES;
      }
    }
    return count >= minRows;
  }

  private Set<ByteString> besideDeleted(RowRanges ranges) {
    if (besideDeleted == null) {
      byte[] all = VolumeRows.number(volume.getId());
      besideDeleted =
          ranges.isUnchanged(Table.SLICE, all) && ranges.isUnchanged(Table.SAVED_ROW, all)
              ? Set.of()
              : findBesideDeleted();
    }
    return besideDeleted;
  }

  private Set<ByteString> findBesideDeleted() {
    Set<ByteString> ids = new HashSet<>();
    SpaceIndex index = new SpaceIndex(rows, volume.getId());
    DeletedData deleted = new DeletedData(rows, volume.getId());
    for (ExtentId id = index.extentAfter(null); id != null; id = index.extentAfter(id)) {
      if (deleted.sinceMillis(id) != Long.MAX_VALUE) {
        index.slicesIn(id, DeletedData.MAX_SLICES).forEach(slice -> ids.add(rangeOf(slice)));
      }
    }
    return ids;
  }

  private ByteString rangeOf(SliceKey slice) {
    byte[] key = VolumeRows.pair(volume.getId(), slice.content());
    return slice.generation() == 0
        ? RowRanges.idOf(Table.SLICE, Arrays.copyOf(key, ChangeTracker.RANGE_BYTES))
        : RowRanges.idOf(Table.SAVED_ROW, Arrays.copyOf(key, Long.BYTES));
  }
}
