package dev.trivet.state.objects;

import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.staging.RowSink;
import dev.trivet.store.Batch;
import dev.trivet.store.Table;
import java.util.Arrays;

/**
 * Turns the rows of {@link SavedBuckets} into those that a standby stores. Parts are written at
 * once instead of being staged: they never change, objects share them, and only a manifest leads to
 * them.
 */
public final class StandbyBucket {
  private final RestoredBucket restored;
  private final RestoredIds ids;
  private final String name;
  private final RowSink sink;

  public StandbyBucket(EntryContext context, RestoredIds ids, String name, RowSink sink) {
    BucketCommands.requireValidName(name);
    this.restored = new RestoredBucket(context, ids, name, name);
    this.ids = ids;
    this.name = name;
    this.sink = sink;
  }

  /** Throws INVALID_ARGUMENT if the row is malformed. */
  public void add(String tableName, SnapshotRow row) {
    Table table = BackupScope.BUCKET.table(tableName);
    String key = row.getKey().toStringUtf8();
    switch (table) {
      case OBJECT ->
          sink.put(table, ObjectRows.objectKey(name, key), ObjectRows.encode(object(row)));
      case OBJECT_VERSION -> oldVersion(key, object(row));
      case PART -> {
        var _ = restored.apply(tableName, row);
      }
      case BUCKET_CONFIG -> config(row);
      case BUCKET ->
          sink.put(
              table,
              ObjectRows.bucketKey(name),
              RestoredIds.parse(BucketRecord.parser(), row.getValue()).toByteArray());
      default -> throw RestoredBucket.malformed();
    }
  }

  private void oldVersion(String key, Manifest version) {
    sink.put(
        Table.OBJECT_VERSION,
        ObjectRows.versionKey(name, key, version.getVersion()),
        ObjectRows.encode(version));
    if (!version.getIsVersioned()) {
      sink.put(
          Table.NULL_VERSION,
          ObjectRows.objectKey(name, key),
          ObjectRows.number(version.getVersion()));
    }
  }

  private void config(SnapshotRow row) {
    BucketConfig.Kind kind =
        row.getKey().size() == 1 ? BucketConfig.Kind.forNumber(row.getKey().byteAt(0)) : null;
    if (kind == null) {
      throw RestoredBucket.malformed();
    }
    sink.put(
        Table.BUCKET_CONFIG,
        ObjectRows.configKey(kind, name),
        ObjectRows.encode(RestoredIds.parse(BucketConfig.parser(), row.getValue())));
  }

  private Manifest object(SnapshotRow row) {
    SavedObject saved = RestoredIds.parse(SavedObject.parser(), row.getValue());
    Manifest.Builder manifest = saved.getManifest().toBuilder();
    if (manifest.getIsInline()) {
      smallObject(saved);
      manifest.clearExtents();
    }
    manifest
        .getExtentsBuilderList()
        .forEach(extent -> extent.setId(ids.extent(extent.getId()).toByteString()));
    if (manifest.getPartsId() != 0) {
      manifest.setPartsId(restored.partsId(manifest.getPartsId()));
    }
    return manifest.build();
  }

  private void smallObject(SavedObject saved) {
    Manifest manifest = saved.getManifest();
    byte[] sliceKey = SmallObjects.of(name).sliceKey(manifest.getVersion());
    if (manifest.getExtentsCount() > 0) {
      sink.put(Table.SLICE, sliceKey, restored.packed(saved).toByteArray());
      return;
    }
    sink.put(
        Table.INLINE,
        ObjectRows.number(manifest.getVersion()),
        saved.getInlineContent().toByteArray());
    if (manifest.getSizeBytes() >= SmallObjects.MIN_PACKED_BYTES) {
      sink.put(
          Table.SLICE,
          sliceKey,
          Slice.newBuilder().setLength(manifest.getSizeBytes()).build().toByteArray());
    }
  }

  /** Takes the references of a manifest's row to its extents and parts. */
  public static void retain(EntryContext context, byte[] row) {
    Manifest manifest = ObjectRows.manifest(row);
    manifest
        .getExtentsList()
        .forEach(extent ->
            ExtentReferences.retain(context, ExtentId.of(extent.getId()), extent.getSizeBytes()));
    if (manifest.getPartsId() != 0) {
      Parts.countReferences(context.rows(), manifest.getPartsId(), 1);
    }
  }

  /** Reverses {@link #retain}. */
  public static void release(EntryContext context, byte[] row) {
    Manifest manifest = ObjectRows.manifest(row);
    manifest
        .getExtentsList()
        .forEach(extent -> ExtentReferences.release(context, ExtentId.of(extent.getId())));
    if (manifest.getPartsId() != 0) {
      Parts.countReferences(context.rows(), manifest.getPartsId(), -1);
    }
  }

  /** Gives up the job's reference to parts if it is their last one, and returns whether it did. */
  public static boolean releaseIfUnused(Batch rows, long partsId) {
    boolean isUnused =
        Arrays.equals(
            rows.get(Table.PART, Parts.key(partsId, Parts.REFERENCES, 0)), ObjectRows.number(1));
    if (isUnused) {
      Parts.countReferences(rows, partsId, -1);
    }
    return isUnused;
  }
}
