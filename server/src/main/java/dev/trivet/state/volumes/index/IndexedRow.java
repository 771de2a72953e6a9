package dev.trivet.state.volumes.index;

import dev.trivet.store.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one row of {@link #TABLES} adds to the index.
 *
 * @param savedKey its key in the index of generations; null unless it is a saved row
 * @param slice null if it holds no data
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared, and the array is never changed.
record IndexedRow(byte @Nullable [] savedKey, @Nullable IndexedSlice slice) {
  static final List<Table> TABLES = List.of(Table.SLICE, Table.SAVED_ROW);

  static final IndexedRow ABSENT = new IndexedRow(null, null);

  static IndexedRow of(Table table, byte[] key, byte @Nullable [] value) {
    if (value == null) {
      return ABSENT;
    }
    boolean isSaved = table == Table.SAVED_ROW && key.length > 2 * Long.BYTES;
    return new IndexedRow(
        isSaved ? IndexKeys.saved(key) : null, IndexedSlice.of(table, key, value));
  }

  /** Its key in the index of extents or of inline slices; null if it has none. */
  byte @Nullable [] sliceKey() {
    return slice == null ? null : slice.indexKey();
  }
}
