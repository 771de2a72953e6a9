package dev.trivet.state.objects;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Applies the rows of {@link SavedBuckets} under a name that no bucket has. They are unreachable
 * until the bucket's own row follows. On an exception the caller must roll back.
 */
public final class RestoredBucket {
  private static final int PART_KEY_BYTES = 13;

  private final EntryContext context;
  private final Batch rows;
  private final RestoredIds ids;
  private final String name;
  private final boolean isRenamed;

  public RestoredBucket(EntryContext context, RestoredIds ids, String name, String sourceName) {
    this.context = context;
    this.rows = context.rows();
    this.ids = ids;
    this.name = name;
    this.isRenamed = !name.equals(sourceName);
  }

  /** Throws unless a bucket of this name could be created. */
  public static void requireFreeName(Rows rows, String name) {
    BucketCommands.requireValidName(name);
    if (ObjectQueries.bucket(rows, name) != null) {
      throw ErrorCode.BUCKET_EXISTS.exception("bucket '" + name + "' exists");
    }
  }

  /** Applies one row; true if it made the bucket visible. */
  public boolean apply(String tableName, SnapshotRow row) {
    Table table = BackupScope.BUCKET.table(tableName);
    ByteString key = row.getKey();
    switch (table) {
      case OBJECT ->
          rows.put(
              table,
              ObjectRows.objectKey(name, key.toStringUtf8()),
              ObjectRows.encode(object(row)));
      case OBJECT_VERSION -> oldVersion(key.toStringUtf8(), object(row));
      case PART -> part(key, RestoredIds.parse(Part.parser(), row.getValue()));
      case BUCKET_CONFIG -> config(key, RestoredIds.parse(BucketConfig.parser(), row.getValue()));
      case BUCKET -> publish(RestoredIds.parse(BucketRecord.parser(), row.getValue()));
      default -> throw malformed();
    }
    return table == Table.BUCKET;
  }

  private void oldVersion(String key, Manifest version) {
    long number = version.getVersion();
    rows.put(
        Table.OBJECT_VERSION, ObjectRows.versionKey(name, key, number), ObjectRows.encode(version));
    if (!version.getIsVersioned()) {
      rows.put(Table.NULL_VERSION, ObjectRows.objectKey(name, key), ObjectRows.number(number));
    }
  }

  private Manifest object(SnapshotRow row) {
    SavedObject saved = RestoredIds.parse(SavedObject.parser(), row.getValue());
    Manifest.Builder manifest = saved.getManifest().toBuilder();
    manifest.setVersion(number(manifest.getVersion()));
    if (manifest.getIsInline()) {
      if (manifest.getExtentsCount() > 0 && FeatureLevel.in(rows) >= FeatureLevel.LARGE_DATA) {
        SmallObjects.of(name).add(context, manifest, packed(saved));
        manifest.clearExtents();
      } else {
        SmallObjects.of(name).add(context, manifest, SmallObjects.inline(saved.getInlineContent()));
      }
    }
    manifest.getExtentsBuilderList().forEach(this::retain);
    if (manifest.getPartsId() != 0) {
      manifest.setPartsId(partsId(manifest.getPartsId()));
      Parts.countReferences(rows, manifest.getPartsId(), 1);
    }
    return manifest.build();
  }

  Slice packed(SavedObject saved) {
    Extent pack = saved.getManifest().getExtents(0);
    long offset = saved.getPackOffset();
    long length = saved.getManifest().getSizeBytes();
    if (offset < 0
        || offset > pack.getSizeBytes()
        || length <= 0
        || length > pack.getSizeBytes() - offset) {
      throw malformed();
    }
    ExtentRange.Builder range =
        ExtentRange.newBuilder()
            .setExtentId(ids.extent(pack.getId()).toByteString())
            .setOffset(offset)
            .setSizeBytes(pack.getSizeBytes());
    return Slice.newBuilder().setLength(length).setExtent(range).build();
  }

  private void part(ByteString sourceKey, Part source) {
    if (sourceKey.size() != PART_KEY_BYTES) {
      throw malformed();
    }
    ByteBuffer key = ByteBuffer.wrap(sourceKey.toByteArray());
    key.putLong(0, partsId(key.getLong(0)));
    // Copies of an object share its parts, and each brings them.
    if (rows.get(Table.PART, key.array()) == null) {
      Part.Builder part = source.toBuilder();
      part.getPiecesBuilderList().forEach(piece -> retain(piece.getExtentBuilder()));
      rows.put(Table.PART, key.array(), part.build().toByteArray());
    }
  }

  private void config(ByteString key, BucketConfig config) {
    BucketConfig.Kind kind = key.size() == 1 ? BucketConfig.Kind.forNumber(key.byteAt(0)) : null;
    if (kind == null) {
      throw malformed();
    }
    // A policy names its bucket in every statement, and a copy must not send the original's events.
    if (!isRenamed
        || (kind != BucketConfig.Kind.POLICY && kind != BucketConfig.Kind.NOTIFICATION)) {
      rows.put(Table.BUCKET_CONFIG, ObjectRows.configKey(kind, name), ObjectRows.encode(config));
    }
  }

  private void publish(BucketRecord saved) {
    requireFreeName(rows, name);
    boolean hasPolicy = saved.getPolicyVersion() != 0 && !isRenamed;
    BucketRecord bucket =
        saved.toBuilder()
            .setName(name)
            .setHasEventRules(saved.getHasEventRules() && !isRenamed)
            .setPolicyVersion(hasPolicy ? number(saved.getPolicyVersion()) : 0)
            .build();
    rows.put(Table.BUCKET, ObjectRows.bucketKey(name), bucket.toByteArray());
  }

  private long number(long source) {
    return ids.isOfCluster() ? source : context.next(Counter.OBJECT_VERSION);
  }

  long partsId(long source) {
    return ids.parts(
        source,
        () -> {
          long id = number(source);
          Parts.countReferences(rows, id, 1);
          return id;
        });
  }

  private void retain(Extent.Builder extent) {
    ExtentId id = ids.extent(extent.getId());
    ExtentReferences.retain(context, id, extent.getSizeBytes());
    extent.setId(id.toByteString());
  }

  /** Gives up the job's own reference to restored parts. */
  public static void releaseParts(Batch rows, long id) {
    Parts.countReferences(rows, id, -1);
  }

  /**
   * Removes rows of a bucket that was never published.
   *
   * @return true if none is left
   */
  public static boolean discard(EntryContext context, String name, int limit) {
    Batch rows = context.rows();
    byte[] from = ObjectRows.objectKey(name, "");
    int left = limit;
    for (Table table : List.of(Table.OBJECT, Table.OBJECT_VERSION, Table.NULL_VERSION)) {
      try (Cursor cursor = rows.scan(table, from, ObjectRows.behindPrefix(from))) {
        while (cursor.next()) {
          if (left-- == 0) {
            return false;
          }
          if (table != Table.NULL_VERSION) {
            BucketWriter.releaseBytes(context, name, ObjectRows.manifest(cursor.value()));
          }
          rows.delete(table, cursor.key());
          rows.relieve();
        }
      }
    }
    return true;
  }

  static TrivetException malformed() {
    return ErrorCode.INVALID_ARGUMENT.exception("a bucket's row in the backup is malformed");
  }
}
