package dev.trivet.state.volumes.index;

import com.google.common.primitives.Longs;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one row of {@link #TABLES} adds to the index.
 *
 * @param savedKey its key in the index of generations; null unless it is a saved row
 * @param slice null if it holds no data
 * @param volume 0 unless it has metadata bytes
 * @param metadataBytes its share of the {@link SavedMetadata}
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared, and the array is never changed.
record IndexedRow(
    byte @Nullable [] savedKey, @Nullable IndexedSlice slice, long volume, long metadataBytes) {
  static final List<Table> TABLES = List.of(Table.SLICE, Table.SAVED_ROW);

  static final IndexedRow ABSENT = new IndexedRow(null, null, 0, 0);

  static IndexedRow of(Table table, byte[] key, byte @Nullable [] value) {
    if (value == null) {
      return ABSENT;
    }
    boolean isSaved = table == Table.SAVED_ROW && key.length > 2 * Long.BYTES;
    // An empty value only marks a row as absent.
    boolean isMetadata = isSaved && value.length > 0 && !CopyOnWriteRows.isSlice(table, key);
    return new IndexedRow(
        isSaved ? IndexKeys.saved(key) : null,
        IndexedSlice.of(table, key, value),
        isMetadata ? Longs.fromByteArray(key) : 0,
        isMetadata ? key.length + value.length : 0);
  }

  /** Its key in the index of extents or of inline slices; null if it has none. */
  byte @Nullable [] sliceKey() {
    return slice == null ? null : slice.indexKey();
  }
}
