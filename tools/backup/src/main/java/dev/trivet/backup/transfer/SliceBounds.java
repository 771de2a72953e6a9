package dev.trivet.backup.transfer;

import static dev.trivet.backup.repository.ContentWriter.MIN_FRAGMENT_BYTES;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.ScratchFile;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds where the data that the cleaner may move begins and ends: in chunks of rows, and in the
 * extents that a backup is to send. These bounds are only hints for the repository, so a row that
 * cannot be parsed is ignored. Thread-safe.
 */
public final class SliceBounds implements AutoCloseable {
  /** The cleaner merges smaller extents, even if all of their bytes are live. */
  private static final long MERGED_EXTENT_BYTES = 256 << 10;

  /** The first byte in the key of a saved row that is a slice. */
  private static final byte SAVED_SLICE = 2;

  private static final int[] NO_CUTS = {};
  private static final long NO_RECORD = -1;
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

  private interface ValueVisitor {
    /**
     * @param in limited to a row's value
     */
    void visit(boolean isSlice, CodedInputStream in) throws IOException;
  }

  private interface FieldVisitor {
    /** The stream is limited to the field's content. */
    void visit(int field) throws IOException;
  }

  /** By the id of an extent that is to be sent: the offset of its last record. */
  private final DiskMap lastRecords = new DiskMap();

  /** Each has the offset of the extent's previous record, a count, and that many bounds. */
  private final ScratchFile records = new ScratchFile();

  /** The offsets at which inline data begins and ends in a serialized {@code RowChunk}. */
  public static int[] inChunk(byte[] chunk) {
    IntStream.Builder cuts = IntStream.builder();
    forEachValue(
        chunk,
        (isSlice, in) -> {
          int inline =
              isSlice ? Slice.INLINE_FIELD_NUMBER : SavedObject.INLINE_CONTENT_FIELD_NUMBER;
          forEachField(
              in,
              field -> {
                if (field == inline && in.getBytesUntilLimit() >= MIN_FRAGMENT_BYTES) {
                  cuts.add(in.getTotalBytesRead())
                      .add(in.getTotalBytesRead() + in.getBytesUntilLimit());
                }
              });
        });
    return cuts.build().toArray();
  }

  /**
   * Notes the slices of a chunk that are in extents to be sent.
   *
   * @param unsent those of them that no earlier chunk has referred to
   */
  public synchronized void add(byte[] chunk, Set<ByteString> unsent) {
    if (unsent.isEmpty() && lastRecords.size() == 0) {
      return;
    }
    Map<ByteString, List<Long>> byExtent = new HashMap<>();
    forEachValue(
        chunk,
        (isSlice, in) -> {
          Slice slice = isSlice ? Slice.parseFrom(in) : packed(SavedObject.parseFrom(in));
          if (slice.hasExtent()) {
            List<Long> bounds =
                byExtent.computeIfAbsent(slice.getExtent().getExtentId(), _ -> new ArrayList<>());
            if (slice.getLength() >= MIN_FRAGMENT_BYTES) {
              bounds.add(slice.getExtent().getOffset());
              bounds.add(slice.getExtent().getOffset() + slice.getLength());
            }
          }
        });
    byExtent.forEach((id, bounds) -> append(id, unsent.contains(id), bounds));
  }

  private static Slice packed(SavedObject object) {
    Slice.Builder slice = Slice.newBuilder().setLength(object.getManifest().getSizeBytes());
    if (object.getManifest().getIsInline() && object.getManifest().getExtentsCount() == 1) {
      slice
          .getExtentBuilder()
          .setExtentId(object.getManifest().getExtents(0).getId())
          .setOffset(object.getPackOffset());
    }
    return slice.build();
  }

  private void append(ByteString extent, boolean isNew, List<Long> bounds) {
    ByteString last = isNew ? DiskMap.bytes(NO_RECORD) : lastRecords.get(extent);
    if (last == null) {
      return;
    }
    ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + bounds.size() * Long.BYTES);
    record.putLong(DiskMap.number(last)).putInt(bounds.size());
    bounds.forEach(record::putLong);
    lastRecords.put(extent, DiskMap.bytes(records.size()));
    records.append(record.array());
  }

  /** The ascending bounds within a piece; none if it is better stored whole. */
  public synchronized int[] inPiece(ExtentSize extent, int piece) {
    ByteString last = lastRecords.get(extent.getId());
    if (last == null) {
      return NO_CUTS;
    }
    long start = (long) piece * StoredFile.PIECE_BYTES;
    long end = Math.min(start + StoredFile.PIECE_BYTES, extent.getSizeBytes());
    boolean isMerged = extent.getSizeBytes() < MERGED_EXTENT_BYTES;
    IntStream.Builder cuts = IntStream.builder();
    for (long at = DiskMap.number(last); at != NO_RECORD; ) {
      ByteBuffer header = ByteBuffer.wrap(records.read(at, HEADER_BYTES));
      long previous = header.getLong();
      ByteBuffer bounds =
          ByteBuffer.wrap(records.read(at + HEADER_BYTES, header.getInt() * Long.BYTES));
      while (bounds.hasRemaining()) {
        long bound = bounds.getLong();
        if (bound < end && (bound > start || (isMerged && bound == start))) {
          cuts.add((int) (bound - start));
        }
      }
      at = previous;
    }
    return cuts.build().sorted().distinct().toArray();
  }

  /** Visits the values of slices, saved slices and objects. */
  private static void forEachValue(byte[] chunk, ValueVisitor visitor) {
    CodedInputStream in = CodedInputStream.newInstance(chunk);
    try {
      forEachField(
          in,
          field -> {
            if (field == RowChunk.TABLES_FIELD_NUMBER) {
              forEachValueOfTable(in, visitor);
            }
          });
    } catch (IOException _) {
      // The remaining rows give no hints.
    }
  }

  /** A table's name precedes its rows. */
  private static void forEachValueOfTable(CodedInputStream in, ValueVisitor visitor)
      throws IOException {
    if (WireFormat.getTagFieldNumber(in.readTag()) != SnapshotRows.TABLE_FIELD_NUMBER) {
      return;
    }
    String table = in.readString();
    boolean isObject = table.equals("object") || table.equals("object-version");
    if (isObject || table.equals("slice") || table.equals("saved-row")) {
      forEachField(in, _ -> visitRow(in, table, isObject, visitor));
    }
  }

  private static void visitRow(
      CodedInputStream in, String table, boolean isObject, ValueVisitor visitor)
      throws IOException {
    if (WireFormat.getTagFieldNumber(in.readTag()) != SnapshotRow.KEY_FIELD_NUMBER) {
      return;
    }
    ByteString key = in.readBytes();
    if (table.equals("saved-row") && (key.isEmpty() || key.byteAt(0) != SAVED_SLICE)) {
      return;
    }
    forEachField(in, _ -> visitor.visit(!isObject, in));
  }

  /** Visits the remaining fields that have a length. */
  private static void forEachField(CodedInputStream in, FieldVisitor visitor) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        int outer = in.pushLimit(in.readRawVarint32());
        visitor.visit(WireFormat.getTagFieldNumber(tag));
        in.skipRawBytes(in.getBytesUntilLimit());
        in.popLimit(outer);
      } else {
        var _ = in.skipField(tag);
      }
    }
  }

  @Override
  public synchronized void close() {
    lastRecords.close();
    records.close();
  }
}
