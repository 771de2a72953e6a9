package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.backup.ChunkWriter;
import dev.trivet.state.backup.RowRanges;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/**
 * A bucket as a backup has it, in the order in which {@link RestoredBucket} needs it: old versions
 * before newer ones, parts before their object, and the bucket's own row last. Multipart uploads in
 * progress are left out.
 */
public final class SavedBuckets {
  private SavedBuckets() {}

  public static void write(Rows rows, BucketRecord bucket, ChunkWriter out) {
    String name = bucket.getName();
    byte[] from = ObjectRows.objectKey(name, "");
    RowRanges ranges = out.ranges();
    ByteString id = RowRanges.idOf(Table.OBJECT, from);
    // A version's content and parts never change, wherever the cleaner has moved them.
    if (ranges != null
        && ranges.isKnown(id)
        && ranges.isUnchanged(Table.OBJECT, from)
        && ranges.isUnchanged(Table.OBJECT_VERSION, from)) {
      out.addUnchanged(id);
    } else if (ranges != null
        && bucket.getObjectCount() + bucket.getOldVersionCount() >= ranges.minRows()) {
      out.addRange(
          id,
          () -> {
            objects(rows, name, out);
            return true;
          });
    } else {
      objects(rows, name, out);
    }
    out.flush();
    for (BucketConfig.Kind kind : BucketConfig.Kind.values()) {
      BucketConfig config = ObjectQueries.config(rows, name, kind);
      if (config != null) {
        byte[] key = {(byte) kind.getNumber()};
        out.addWithNext(Table.BUCKET_CONFIG, key, ObjectRows.encode(config));
      }
    }
    BucketRecord saved = bucket.toBuilder().clearUploadCount().clearUploadBytes().build();
    out.add(Table.BUCKET, new byte[0], saved.toByteArray());
  }

  private static void objects(Rows rows, String name, ChunkWriter out) {
    byte[] from = ObjectRows.objectKey(name, "");
    byte[] to = ObjectRows.behindPrefix(from);
    try (Cursor cursor = rows.scanBackward(Table.OBJECT_VERSION, from, to)) {
      while (cursor.next()) {
        String key = ObjectRows.nameInNumbered(cursor.key(), name);
        out.add(Table.OBJECT_VERSION, key.getBytes(UTF_8), object(rows, name, cursor.value(), out));
      }
    }
    try (Cursor cursor = rows.scan(Table.OBJECT, from, to)) {
      while (cursor.next()) {
        String key = ObjectRows.nameIn(cursor.key(), name);
        out.add(Table.OBJECT, key.getBytes(UTF_8), object(rows, name, cursor.value(), out));
      }
    }
  }

  /** Writes the version's parts, and returns its own row. */
  private static byte[] object(Rows rows, String bucket, byte[] row, ChunkWriter out) {
    Manifest manifest = ObjectRows.manifest(row);
    if (manifest.getPartsId() != 0) {
      try (Cursor cursor = Parts.scanCompleted(rows, manifest.getPartsId())) {
        while (cursor.next()) {
          Part part = ObjectRows.decode(Part.parser(), cursor.value());
          Part.Builder saved = part.toBuilder();
          saved.getPiecesBuilderList().forEach(piece -> refer(piece, out));
          out.add(Table.PART, cursor.key(), saved.build().toByteArray());
        }
      }
    }
    manifest.getExtentsList().forEach(extent -> out.refer(extent.getId()));
    SavedObject.Builder saved = SavedObject.newBuilder().setManifest(manifest);
    if (manifest.getIsInline()) {
      SmallObjects objects = SmallObjects.of(bucket);
      Slice content = objects.require(rows, manifest);
      saved.setInlineContent(content.getInline());
      if (content.hasExtent()) {
        ExtentRange range = out.refer(objects.volume(), content.getExtent(), content.getLength());
        // Readers of a backup look in the manifest for the extents that an object needs.
        saved
            .getManifestBuilder()
            .addExtents(SmallObjects.packOf(content.toBuilder().setExtent(range).build()));
        saved.setPackOffset(range.getOffset());
      }
    }
    return ObjectRows.encode(saved.build());
  }

  /** A part that was copied from a range of an object may be intact in a damaged extent. */
  private static void refer(Piece.Builder piece, ChunkWriter out) {
    ExtentRange.Builder stored =
        ExtentRange.newBuilder()
            .setExtentId(piece.getExtent().getId())
            .setOffset(piece.getOffset())
            .setSizeBytes(piece.getExtent().getSizeBytes());
    ExtentRange saved = out.refer(0, stored.build(), piece.getLength());
    if (!saved.getExtentId().equals(stored.getExtentId())) {
      piece
          .setOffset(saved.getOffset())
          .setExtent(
              Extent.newBuilder().setId(saved.getExtentId()).setSizeBytes(saved.getSizeBytes()));
    }
  }
}
