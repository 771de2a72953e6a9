package dev.trivet.state.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.backup.ExportedChunk;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.repository.RangeStep;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the rows of one section into chunks. Whether a chunk ends after a row depends on that row's
 * key and size, not on its position, so a change leaves the other chunks as they were and a
 * repository need not store them again.
 */
public final class ChunkWriter {
  private static final int AVERAGE_BYTES = 128 << 10;
  private static final int MAX_BYTES = 512 << 10;

  /** Added to each row's size. It bounds the rows of a chunk, and so the work of one command. */
  private static final int ROW_BYTES = 96;

  private final Rows rows;
  private final Consumer<ExportedChunk> target;
  private final RowChunk.Builder chunk = RowChunk.newBuilder();
  private final Excerpts excerpts;
  private final @Nullable RowRanges ranges;
  private final Consumer<RangeStep> steps;

  /** With their sizes. */
  private final Map<ExtentId, Long> extents = new TreeMap<>();

  private long bytes;

  /**
   * @param steps receives the bounds of ranges, in order with the chunks
   */
  public ChunkWriter(
      Rows rows,
      Excerpts excerpts,
      @Nullable RowRanges ranges,
      Consumer<ExportedChunk> target,
      Consumer<RangeStep> steps) {
    this.rows = rows;
    this.excerpts = excerpts;
    this.ranges = ranges;
    this.target = target;
    this.steps = steps;
  }

  /** Null if this backup has no ranges. */
  public @Nullable RowRanges ranges() {
    return ranges;
  }

  /**
   * Puts rows into chunks of their own.
   *
   * @param content adds the rows, and returns whether a later backup may take them over
   */
  public void addRange(ByteString id, BooleanSupplier content) {
    step(RangeStep.Kind.BEGIN, ByteString.EMPTY);
    step(RangeStep.Kind.END, content.getAsBoolean() ? id : ByteString.EMPTY);
  }

  /** Stands for the rows that the range had in the earlier backup. */
  public void addUnchanged(ByteString id) {
    step(RangeStep.Kind.UNCHANGED, id);
  }

  private void step(RangeStep.Kind kind, ByteString id) {
    flush();
    steps.accept(RangeStep.newBuilder().setKind(kind).setId(id).build());
  }

  /** Notes an extent that the next row refers to. */
  public void refer(ByteString extentId) {
    var _ = extents.computeIfAbsent(ExtentId.of(extentId), this::sizeOf);
  }

  /**
   * Notes a range that the next row refers to, and returns what the row must have in its place.
   *
   * @param volume as in {@link Excerpts#find}
   */
  public ExtentRange refer(long volume, ExtentRange range, long length) {
    ExtentRange inExcerpt = excerpts.find(volume, range, length);
    if (inExcerpt == null) {
      refer(range.getExtentId());
      return range;
    }
    extents.put(ExtentId.of(inExcerpt.getExtentId()), inExcerpt.getSizeBytes());
    return inExcerpt;
  }

  private long sizeOf(ExtentId id) {
    byte[] row = rows.get(Table.EXTENT, id.toBytes());
    if (row == null) {
      throw new IllegalStateException("a row refers to the unknown extent " + id);
    }
    return BackupRuns.parse(ExtentRecord.parser(), row).getSizeBytes();
  }

  public void add(Table table, byte[] key, byte[] value) {
    add(
        table.familyName(),
        UnsafeByteOperations.unsafeWrap(key),
        UnsafeByteOperations.unsafeWrap(value));
  }

  public void add(String table, ByteString key, ByteString value) {
    long size = append(table, key, value);
    CRC32C crc = new CRC32C();
    crc.update(key.asReadOnlyByteBuffer());
    // The multiplication scatters the checksums of consecutive keys.
    long hash = (crc.getValue() * 0x9E3779B97F4A7C15L) >>> 32;
    // A large row has the chance of half a chunk, so that it does not always end one.
    if (bytes >= MAX_BYTES || hash % AVERAGE_BYTES < Math.min(size, AVERAGE_BYTES / 2)) {
      flush();
    }
  }

  /** Adds a row that must be applied by the same command as the next one. */
  public void addWithNext(Table table, byte[] key, byte[] value) {
    var _ = append(table.familyName(), ByteString.copyFrom(key), ByteString.copyFrom(value));
  }

  private long append(String table, ByteString key, ByteString value) {
    int last = chunk.getTablesCount() - 1;
    SnapshotRows.Builder group =
        last >= 0 && chunk.getTablesBuilder(last).getTable().equals(table)
            ? chunk.getTablesBuilder(last)
            : chunk.addTablesBuilder().setTable(table);
    group.addRows(SnapshotRow.newBuilder().setKey(key).setValue(value));
    long size = (long) ROW_BYTES + key.size() + value.size();
    bytes += size;
    return size;
  }

  /** Ends the chunk, unless it is empty. */
  public void flush() {
    if (bytes == 0) {
      return;
    }
    ExportedChunk.Builder exported =
        ExportedChunk.newBuilder().setRows(chunk.build().toByteString());
    extents.forEach(
        (id, size) -> exported.addExtentsBuilder().setId(id.toByteString()).setSizeBytes(size));
    target.accept(exported.build());
    chunk.clear();
    extents.clear();
    bytes = 0;
  }
}
