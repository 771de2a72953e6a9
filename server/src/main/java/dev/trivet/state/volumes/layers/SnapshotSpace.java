package dev.trivet.state.volumes.layers;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.volumes.layers.ExtentHolders.Position;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the file data that deleting a volume's snapshots would free: the inline bytes of saved
 * slices, and the bytes of extents that no live slice and no other volume refers to.
 *
 * <p>This reads all slices of the volume, once for each window of {@link ExtentHolders}. It is for
 * read views, never for apply.
 */
public final class SnapshotSpace {
  private final Rows rows;
  private final long volume;
  private final BooleanSupplier isCancelled;
  private final NavigableMap<Long, VolumeSnapshot> snapshots = new TreeMap<>();
  private final Map<Long, Long> exclusiveBytes = new TreeMap<>();
  private long totalBytes;

  /**
   * The result.
   *
   * @param exclusiveBytes by generation, for each snapshot: what deleting only that one frees
   * @param totalBytes what deleting all of them frees
   */
  public record Sizes(Map<Long, Long> exclusiveBytes, long totalBytes) {}

  private SnapshotSpace(Rows rows, long volume, BooleanSupplier isCancelled) {
    this.rows = rows;
    this.volume = volume;
    this.isCancelled = isCancelled;
    for (VolumeSnapshot snapshot : SnapshotTable.all(rows, volume)) {
      snapshots.put(snapshot.getGeneration(), snapshot);
      exclusiveBytes.put(snapshot.getGeneration(), 0L);
    }
  }

  /**
   * Measures one volume.
   *
   * @param maxRanges how many byte ranges to keep in memory, at least 2
   * @param isCancelled is checked at every row
   * @return null if it was cancelled
   */
  public static @Nullable Sizes measure(
      Rows rows, long volume, int maxRanges, BooleanSupplier isCancelled) {
    return new SnapshotSpace(rows, volume, isCancelled).measure(maxRanges);
  }

  private @Nullable Sizes measure(int maxRanges) {
    Position start = Position.FIRST;
    for (boolean isFirst = true; start != null; isFirst = false) {
      ExtentHolders holders = new ExtentHolders(start, maxRanges);
      if (!readSaved(holders, isFirst) || (!holders.isEmpty() && !readLive(holders))) {
        return null;
      }
      holders.forEachInSnapshots(rows, this::count);
      start = holders.end();
    }
    return new Sizes(Collections.unmodifiableMap(exclusiveBytes), totalBytes);
  }

  /** Returns false if it was cancelled. */
  private boolean readSaved(ExtentHolders holders, boolean countsInline) {
    byte[] previous = null;
    try (Cursor cursor =
        rows.scan(
            Table.SAVED_ROW,
            CopyOnWriteRows.slicesStart(volume),
            CopyOnWriteRows.slicesEnd(volume))) {
      while (cursor.next()) {
        if (isCancelled.getAsBoolean()) {
          return false;
        }
        byte[] key = cursor.key();
        long servedUpTo =
            previous != null && RowKeys.isSameRow(previous, key)
                ? RowKeys.generationOf(previous)
                : 0;
        long holder = holderOf(key, servedUpTo);
        Slice slice = parse(cursor.value());
        if (slice.hasExtent()) {
          holders.addSaved(slice, holder);
        } else if (countsInline && holder != ExtentHolders.NO_HOLDER) {
          count(holder, slice.getInline().size());
        }
        previous = key;
      }
    }
    return true;
  }

  /** Returns false if it was cancelled. */
  private boolean readLive(ExtentHolders holders) {
    try (Cursor cursor = rows.scan(Table.SLICE, RowKeys.start(volume), RowKeys.start(volume + 1))) {
      while (cursor.next()) {
        if (isCancelled.getAsBoolean()) {
          return false;
        }
        Slice slice = parse(cursor.value());
        if (slice.hasExtent()) {
          holders.addLive(slice);
        }
      }
    }
    return true;
  }

  /**
   * The snapshots that a saved row serves, by the rule of {@link CopyOnWriteRows#prune}.
   *
   * @param servedUpTo the generation of the same key's previous saved row, or 0
   */
  private long holderOf(byte[] savedKey, long servedUpTo) {
    byte[] rowKey = RowKeys.rowKeyOf(savedKey);
    Map.Entry<Long, VolumeSnapshot> newest = snapshots.floorEntry(RowKeys.generationOf(savedKey));
    if (newest == null || !isServed(newest.getValue(), rowKey, servedUpTo)) {
      return ExtentHolders.NO_HOLDER;
    }
    Map.Entry<Long, VolumeSnapshot> older = snapshots.lowerEntry(newest.getKey());
    return older != null && isServed(older.getValue(), rowKey, servedUpTo)
        ? ExtentHolders.SEVERAL_SNAPSHOTS
        : newest.getKey();
  }

  private static boolean isServed(VolumeSnapshot snapshot, byte[] rowKey, long servedUpTo) {
    return snapshot.getGeneration() > servedUpTo
        && RowKeys.isBelow(rowKey, snapshot.getNextInode());
  }

  private void count(long holder, long bytes) {
    totalBytes += bytes;
    if (holder != ExtentHolders.SEVERAL_SNAPSHOTS) {
      exclusiveBytes.merge(holder, bytes, Long::sum);
    }
  }

  private static Slice parse(byte[] row) {
    try {
      return Slice.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a slice's row cannot be read", e);
    }
  }
}
