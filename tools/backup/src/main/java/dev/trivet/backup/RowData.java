package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Changes where the rows of a chunk have the data of their files and blobs. */
final class RowData {
  /** The first byte in the key of a saved row that is a slice. */
  private static final byte SAVED_SLICE = 2;

  /** Returns the extent that is to take the place of one, of which a row uses a range. */
  interface Redirection {
    /** The extent's size may be 0 in a slice of an old version. */
    ExtentSize apply(ExtentSize extent, long offset, long length);
  }

  private RowData() {}

  /** Passes every reference to an extent through the redirection. */
  static RowChunk redirect(RowChunk chunk, Redirection to) {
    return edit(
        chunk,
        slice -> {
          if (slice.hasExtent()) {
            ExtentRange.Builder range = slice.getExtentBuilder();
            ExtentSize other =
                to.apply(
                    sizeOf(range.getExtentId(), range.getSizeBytes()),
                    range.getOffset(),
                    slice.getLength());
            range.setExtentId(other.getId()).setSizeBytes(other.getSizeBytes());
          }
        },
        object -> {
          Manifest.Builder blob = object.getManifestBuilder();
          for (Extent.Builder extent : blob.getExtentsBuilderList()) {
            long length = blob.getIsInline() ? blob.getSizeBytes() : extent.getSizeBytes();
            redirect(extent, object.getPackOffset(), length, to);
          }
        },
        part ->
            part.getPiecesBuilderList()
                .forEach(piece ->
                    redirect(piece.getExtentBuilder(), piece.getOffset(), piece.getLength(), to)));
  }

  private static void redirect(Extent.Builder extent, long offset, long length, Redirection to) {
    extent.setId(to.apply(sizeOf(extent.getId(), extent.getSizeBytes()), offset, length).getId());
  }

  /** Makes the rows with some inline data refer to the start of an extent instead. */
  static RowChunk replaceInline(
      RowChunk chunk, Predicate<ByteString> isReplaced, ExtentSize extent) {
    return edit(
        chunk,
        slice -> {
          if (isReplaced.test(slice.getInline())) {
            slice.setExtent(
                ExtentRange.newBuilder()
                    .setExtentId(extent.getId())
                    .setSizeBytes(extent.getSizeBytes()));
          }
        },
        object -> {
          if (isReplaced.test(object.getInlineContent())) {
            object
                .clearInlineContent()
                .getManifestBuilder()
                .addExtentsBuilder()
                .setId(extent.getId())
                .setSizeBytes(extent.getSizeBytes());
          }
        },
        _ -> {});
  }

  static boolean isObjectTable(String table) {
    return table.equals("object") || table.equals("object-version");
  }

  static ExtentSize sizeOf(ByteString id, long sizeBytes) {
    return ExtentSize.newBuilder().setId(id).setSizeBytes(sizeBytes).build();
  }

  private static RowChunk edit(
      RowChunk chunk,
      Consumer<Slice.Builder> slices,
      Consumer<SavedObject.Builder> objects,
      Consumer<Part.Builder> parts) {
    RowChunk.Builder edited = chunk.toBuilder();
    for (SnapshotRows.Builder table : edited.getTablesBuilderList()) {
      for (SnapshotRow.Builder row : table.getRowsBuilderList()) {
        if (isSlice(table.getTable(), row.getKey())) {
          Slice.Builder slice = ChunkReader.value(row.build(), Slice.parser()).toBuilder();
          slices.accept(slice);
          row.setValue(slice.build().toByteString());
        } else if (isObjectTable(table.getTable())) {
          SavedObject.Builder object =
              ChunkReader.value(row.build(), SavedObject.parser()).toBuilder();
          objects.accept(object);
          row.setValue(object.build().toByteString());
        } else if (table.getTable().equals("part")) {
          Part.Builder part = ChunkReader.value(row.build(), Part.parser()).toBuilder();
          parts.accept(part);
          row.setValue(part.build().toByteString());
        }
      }
    }
    return edited.build();
  }

  private static boolean isSlice(String table, ByteString key) {
    return table.equals("slice")
        || (table.equals("saved-row") && !key.isEmpty() && key.byteAt(0) == SAVED_SLICE);
  }
}
