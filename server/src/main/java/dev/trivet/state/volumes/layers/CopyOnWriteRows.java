package dev.trivet.state.volumes.layers;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The table of saved rows. A value is the old row, or empty if the row was absent. A saved row
 * serves the snapshots up to its own generation that no older saved row of the same key serves.
 */
public final class CopyOnWriteRows {
  static final byte[] ABSENT = {};

  /**
   * In a file up to this size, overwritten data counts as deleted. For larger ones, such as those
   * of databases, that would mean copying them again and again. Part of the log's format.
   */
  public static final long ERASED_FILE_BYTES = 1 << 20;

  private CopyOnWriteRows() {}

  /** The extent that a row of {@link Table#SAVED_ROW} holds a reference to; null for none. */
  public static @Nullable ExtentId extentOf(byte[] savedKey, byte[] value) {
    return extentOf(RowKeys.tableOf(savedKey), value);
  }

  /** Whether the value of a live or saved row is a slice, or a slice's absence. */
  public static boolean isSlice(Table table, byte[] key) {
    return table == Table.SLICE
        || (table == Table.SAVED_ROW && RowKeys.isSavedOf(Table.SLICE, key));
  }

  /** Reports every extent reference of the whole table, with the id of the volume that holds it. */
  public static void forEachExtent(Rows rows, BiConsumer<Long, ExtentId> visitor) {
    try (Cursor cursor = rows.scan(Table.SAVED_ROW, new byte[0], null)) {
      while (cursor.next()) {
        ExtentId extent = extentOf(cursor.key(), cursor.value());
        if (extent != null) {
          visitor.accept(RowKeys.volumeOf(cursor.key()), extent);
        }
      }
    }
  }

  /** The key under which a slice's row is saved for a generation. */
  public static byte[] sliceKey(byte[] rowKey, long generation) {
    return RowKeys.saved(Table.SLICE, rowKey, generation);
  }

  /** Sorts before the saved slices of this volume, and after those of no other. */
  public static byte[] slicesStart(long volume) {
    return RowKeys.savedBound(Table.SLICE, RowKeys.start(volume));
  }

  /** Sorts right after the saved slices of this volume. */
  public static byte[] slicesEnd(long volume) {
    return RowKeys.savedBound(Table.SLICE, RowKeys.pair(volume, -1));
  }

  /** The key of the row that was saved, in its own table. */
  public static byte[] rowKeyOf(byte[] savedKey) {
    return RowKeys.rowKeyOf(savedKey);
  }

  /** The table of the row that was saved. */
  public static Table tableOf(byte[] savedKey) {
    return RowKeys.tableOf(savedKey);
  }

  /** Whether two saved keys differ at most in their generation. */
  public static boolean isSameRow(byte[] first, byte[] second) {
    return RowKeys.isSameRow(first, second);
  }

  public static long generationOf(byte[] savedKey) {
    return RowKeys.generationOf(savedKey);
  }

  /**
   * Deletes a volume's saved rows that serve no snapshot. The volume must have no origin, because a
   * clone's deletion marks go too.
   *
   * @param from the volume id, or what the previous step returned
   * @return where to continue; null at the end
   */
  public static byte @Nullable [] prune(EntryContext context, byte[] from, StepBudget budget) {
    long volume = RowKeys.volumeOf(from);
    NavigableMap<Long, VolumeSnapshot> snapshots = new TreeMap<>();
    SnapshotTable.all(context.rows(), volume)
        .forEach(each -> snapshots.put(each.getGeneration(), each));
    byte[] previous = null;
    try (Cursor cursor = context.rows().scan(Table.SAVED_ROW, from, RowKeys.start(volume + 1))) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        long servedUpTo = 0;
        if (previous != null && RowKeys.isSameRow(previous, key)) {
          servedUpTo = RowKeys.generationOf(previous);
        } else if (budget.isSpent()) {
          return key;
        }
        Map.Entry<Long, VolumeSnapshot> newest = snapshots.floorEntry(RowKeys.generationOf(key));
        boolean isNeeded =
            newest != null
                && newest.getKey() > servedUpTo
                && RowKeys.isBelow(RowKeys.rowKeyOf(key), newest.getValue().getNextInode());
        byte[] value = cursor.value();
        if (!isNeeded) {
          context.rows().delete(Table.SAVED_ROW, key, value);
          release(context, RowKeys.tableOf(key), RowKeys.rowKeyOf(key), value);
        }
        budget.spend(value.length);
        previous = key;
      }
    }
    return null;
  }

  /**
   * Deletes one saved row if it serves no snapshot, by the rule of {@link #prune}.
   *
   * @param newest the newest snapshot up to the row's generation; the default instance for none
   * @return the size of the values that were read
   */
  public static int pruneRow(EntryContext context, byte[] savedKey, VolumeSnapshot newest) {
    Table table = RowKeys.tableOf(savedKey);
    byte[] key = RowKeys.rowKeyOf(savedKey);
    int bytes = 0;
    if (RowKeys.isBelow(key, newest.getNextInode())) {
      try (Cursor older =
          context
              .rows()
              .scan(Table.SAVED_ROW, RowKeys.saved(table, key, newest.getGeneration()), savedKey)) {
        if (!older.next()) {
          return 0;
        }
        bytes = older.value().length;
      }
    }
    byte[] value = context.rows().get(Table.SAVED_ROW, savedKey);
    if (value == null) {
      return bytes;
    }
    context.rows().delete(Table.SAVED_ROW, savedKey, value);
    release(context, table, key, value);
    return bytes + value.length;
  }

  /** The key's first saved value from a generation on; null if there is none. */
  static byte @Nullable [] firstFrom(Rows rows, Table table, byte[] key, long generation) {
    try (Cursor cursor =
        rows.scan(
            Table.SAVED_ROW, RowKeys.saved(table, key, generation), RowKeys.savedEnd(table, key))) {
      return cursor.next() ? cursor.value() : null;
    }
  }

  /** Counts a reference for a copy of a row whose original still holds one. */
  static void retain(EntryContext context, Table table, byte @Nullable [] row) {
    ExtentId extent = extentOf(table, row);
    if (extent != null) {
      ExtentReferences.retain(context, extent, 0);
    }
  }

  /** The data counts as deleted, unless its file lives on as a large one. */
  static void release(EntryContext context, Table table, byte[] key, byte @Nullable [] row) {
    ExtentId extent = extentOf(table, row);
    if (extent != null) {
      ExtentReferences.release(context, extent);
      if (FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_5
          && !isOfLargeFile(context.rows(), key)) {
        ExtentReferences.noteDeletion(context, extent);
      }
    }
  }

  /** Whether the file of a slice's key has a live slice that starts beyond a small file's end. */
  private static boolean isOfLargeFile(Rows rows, byte[] sliceKey) {
    int offsetAt = 2 * Long.BYTES;
    ByteBuffer from = ByteBuffer.wrap(Arrays.copyOf(sliceKey, offsetAt + Long.BYTES));
    ByteBuffer to = ByteBuffer.wrap(from.array().clone());
    try (Cursor cursor =
        rows.scan(
            Table.SLICE,
            from.putLong(offsetAt, ERASED_FILE_BYTES).array(),
            to.putLong(offsetAt, -1).array())) {
      return cursor.next();
    }
  }

  private static @Nullable ExtentId extentOf(Table table, byte @Nullable [] row) {
    if (table != Table.SLICE || row == null) {
      return null;
    }
    try {
      Slice slice = Slice.parseFrom(row);
      return slice.hasExtent() ? ExtentId.of(slice.getExtent().getExtentId()) : null;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a slice's row cannot be read", e);
    }
  }
}
