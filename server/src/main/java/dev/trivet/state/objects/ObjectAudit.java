package dev.trivet.state.objects;

import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Scans of all objects and parts, for scrubbing. Memory does not grow with their number. */
public final class ObjectAudit {
  private static final byte[] START = {};

  private interface VersionVisitor {
    void accept(String bucket, String description, Manifest manifest);
  }

  private ObjectAudit() {}

  /** Reports each reference that a manifest or a part holds. Those to packs are held by slices. */
  public static void forEachReference(Rows rows, Consumer<ExtentId> sink) {
    forEachVersion(rows, (_, _, manifest) -> extents(manifest).forEach(sink));
    forEachPart(rows, START, null, part -> extents(part).forEach(sink));
  }

  /** Names the object versions and uploads that use a selected range, in words for people. */
  public static void forEachUserOfRanges(Rows rows, RangeFilter isSelected, Consumer<String> sink) {
    forEachVersion(
        rows,
        (bucket, name, manifest) -> {
          if (manifest.getExtentsList().stream()
                  .anyMatch(
                      each -> isSelected.test(ExtentId.of(each.getId()), 0, each.getSizeBytes()))
              || isPackedIn(rows, bucket, manifest, isSelected)
              || (manifest.getPartsId() != 0
                  && partsUse(rows, manifest.getPartsId(), Parts.COMPLETED, isSelected))) {
            sink.accept(name);
          }
        });
    try (Cursor cursor = rows.scan(Table.UPLOAD, START, null)) {
      while (cursor.next()) {
        Upload upload = ObjectRows.decode(Upload.parser(), cursor.value());
        if (partsUse(rows, ObjectRows.parseId(upload.getUploadId()), Parts.UPLOADED, isSelected)) {
          sink.accept(
              "%s/%s (upload %s)"
                  .formatted(
                      ObjectRows.bucketIn(cursor.key()), upload.getKey(), upload.getUploadId()));
        }
      }
    }
  }

  /** Reports the object versions whose stored bytes do not add up to their size. */
  public static void checkSizes(Rows rows, Consumer<String> problems) {
    forEachVersion(
        rows,
        (bucket, name, manifest) -> {
          long stored = storedBytes(rows, bucket, manifest);
          if (stored != manifest.getSizeBytes()) {
            problems.accept(
                "blob %s has a size of %d bytes, but its content has %d"
                    .formatted(name, manifest.getSizeBytes(), stored));
          }
        });
  }

  private static long storedBytes(Rows rows, String bucket, Manifest manifest) {
    if (manifest.getIsInline()) {
      Slice content = SmallObjects.of(bucket).find(rows, manifest.getVersion());
      return content == null ? 0 : content.getLength();
    }
    long[] bytes = {manifest.getExtentsList().stream().mapToLong(Extent::getSizeBytes).sum()};
    if (manifest.getPartsId() != 0) {
      forEachPart(
          rows, manifest.getPartsId(), Parts.COMPLETED, part -> bytes[0] += part.getSizeBytes());
    }
    return bytes[0];
  }

  private static void forEachVersion(Rows rows, VersionVisitor sink) {
    try (Cursor cursor = rows.scan(Table.OBJECT, START, null)) {
      while (cursor.next()) {
        String bucket = ObjectRows.bucketIn(cursor.key());
        sink.accept(
            bucket,
            bucket + "/" + ObjectRows.nameIn(cursor.key(), bucket),
            ObjectRows.manifest(cursor.value()));
      }
    }
    try (Cursor cursor = rows.scan(Table.OBJECT_VERSION, START, null)) {
      while (cursor.next()) {
        String bucket = ObjectRows.bucketIn(cursor.key());
        Manifest manifest = ObjectRows.manifest(cursor.value());
        String version =
            manifest.getIsVersioned() ? "%016x".formatted(manifest.getVersion()) : "null";
        sink.accept(
            bucket,
            "%s/%s (version %s)"
                .formatted(bucket, ObjectRows.nameInNumbered(cursor.key(), bucket), version),
            manifest);
      }
    }
  }

  private static boolean isPackedIn(
      Rows rows, String bucket, Manifest manifest, RangeFilter isSelected) {
    Slice content =
        manifest.getIsInline() ? SmallObjects.of(bucket).find(rows, manifest.getVersion()) : null;
    return content != null && isSelected.test(content);
  }

  private static boolean partsUse(Rows rows, long id, byte kind, RangeFilter isSelected) {
    boolean[] isFound = {false};
    forEachPart(
        rows,
        id,
        kind,
        part ->
            isFound[0] |=
                part.getPiecesList().stream()
                    .anyMatch(piece ->
                        isSelected.test(
                            ExtentId.of(piece.getExtent().getId()),
                            piece.getOffset(),
                            piece.getLength())));
    return isFound[0];
  }

  private static void forEachPart(Rows rows, long id, byte kind, Consumer<Part> sink) {
    forEachPart(rows, Parts.key(id, kind, 0), Parts.key(id, kind, Integer.MAX_VALUE), sink);
  }

  private static void forEachPart(
      Rows rows, byte[] from, byte @Nullable [] to, Consumer<Part> sink) {
    try (Cursor cursor = rows.scan(Table.PART, from, to)) {
      while (cursor.next()) {
        if (cursor.key()[Long.BYTES] != Parts.REFERENCES) {
          sink.accept(ObjectRows.decode(Part.parser(), cursor.value()));
        }
      }
    }
  }

  private static Stream<ExtentId> extents(Manifest manifest) {
    return manifest.getExtentsList().stream().map(extent -> ExtentId.of(extent.getId()));
  }

  private static Stream<ExtentId> extents(Part part) {
    return part.getPiecesList().stream().map(piece -> ExtentId.of(piece.getExtent().getId()));
  }
}
