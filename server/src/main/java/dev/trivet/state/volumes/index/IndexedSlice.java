package dev.trivet.state.volumes.index;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What the index needs to know of a row that holds data.
 *
 * @param extent null if the data is inline
 */
record IndexedSlice(long volume, SliceKey key, @Nullable ExtentId extent, long length) {
  private static final int ROW_KEY_BYTES = 3 * Long.BYTES;

  /** Null if the row is no slice or only reserves space. */
  static @Nullable IndexedSlice of(Table table, byte[] key, byte[] value) {
    // A restore does not check the keys of a backup's rows.
    if (key.length < ROW_KEY_BYTES || !CopyOnWriteRows.isSlice(table, key)) {
      return null;
    }
    boolean isSaved = table == Table.SAVED_ROW;
    ByteBuffer row = ByteBuffer.wrap(isSaved ? CopyOnWriteRows.rowKeyOf(key) : key);
    long generation = isSaved ? CopyOnWriteRows.generationOf(key) : 0;
    Slice slice = parse(value);
    // The inline bytes of a small object are in a row of their own.
    boolean hasData =
        slice.hasExtent() || slice.hasInline() || SmallObjects.isPseudoVolume(row.getLong(0));
    if (row.remaining() != ROW_KEY_BYTES || !hasData) {
      return null;
    }
    return new IndexedSlice(
        row.getLong(),
        new SliceKey(generation, row.getLong(), row.getLong()),
        slice.hasExtent() ? ExtentId.of(slice.getExtent().getExtentId()) : null,
        slice.getLength());
  }

  /** Null if the slice stays inline. */
  byte @Nullable [] indexKey() {
    if (extent != null) {
      return IndexKeys.inExtent(volume, extent, key);
    }
    return isMovable() ? IndexKeys.inline(volume, key) : null;
  }

  long savedBytes() {
    return key.generation() == 0 ? 0 : length;
  }

  /** An inline slice's share of its volume's totals. */
  SpaceTotals inlineTotals() {
    return new SpaceTotals(
        0, 0, savedBytes(), isMovable() ? length + SpaceIndex.INLINE_ROW_BYTES : 0, 0);
  }

  private boolean isMovable() {
    return key.offset() > 0 || length >= SpaceIndex.SMALL_FILE_BYTES;
  }

  /** Does not copy inline bytes. */
  private static Slice parse(byte[] row) {
    CodedInputStream input = UnsafeByteOperations.unsafeWrap(row).newCodedInput();
    input.enableAliasing(true);
    try {
      return Slice.parser().parseFrom(input);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a slice's row cannot be read", e);
    }
  }
}
