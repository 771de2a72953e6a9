package dev.trivet.state.objects;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.BucketRecordOrBuilder;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.webhooks.ObjectEvent;
import dev.trivet.store.Batch;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * Changes the versions of one bucket's keys during one command. {@link #save} must follow.
 *
 * <p>Invariants: a key's latest version is in {@code OBJECT} unless it is a delete marker, and all
 * its other versions are in {@code OBJECT_VERSION}; a key has at most one null version, and {@code
 * NULL_VERSION} points to it while it is in {@code OBJECT_VERSION}; the bucket's row counts these
 * rows and their bytes exactly. A bucket that never had versioning uses only {@code OBJECT}.
 */
final class BucketWriter {
  private final EntryContext context;
  private final Batch rows;
  private final BucketRecord before;
  private final BucketRecord.Builder bucket;
  private final String name;
  private final BucketEvents events;
  private final boolean isExpiry;

  private BucketWriter(EntryContext context, BucketRecord bucket, boolean isExpiry) {
    this.context = context;
    this.rows = context.rows();
    this.before = bucket;
    this.bucket = bucket.toBuilder();
    this.name = bucket.getName();
    this.events = new BucketEvents(context, bucket);
    this.isExpiry = isExpiry;
  }

  static BucketWriter open(EntryContext context, String name) {
    BucketRecord bucket = ObjectQueries.bucket(context.rows(), name);
    if (bucket == null) {
      throw ErrorCode.BUCKET_NOT_FOUND.exception();
    }
    return new BucketWriter(context, bucket, false);
  }

  /** A writer whose deletions are reported as the work of lifecycle rules. */
  static BucketWriter openForExpiry(EntryContext context, String name) {
    return new BucketWriter(context, ObjectQueries.requireBucket(context.rows(), name), true);
  }

  /** The bucket as it was when the command began. */
  BucketRecord bucket() {
    return before;
  }

  ObjectResult.Builder result() {
    return ObjectResult.newBuilder().setVersioning(bucket.getVersioning());
  }

  @Nullable Manifest current(String key) {
    return ObjectQueries.head(rows, name, key);
  }

  /** Makes a manifest the key's latest version, and takes references to its bytes. */
  Manifest add(String key, Manifest.Builder manifest, ByteString inline, ObjectEvent event) {
    return add(key, manifest, SmallObjects.inline(inline), event);
  }

  /** The same for an inline manifest whose bytes may be in a pack. */
  Manifest add(String key, Manifest.Builder manifest, Slice inline, ObjectEvent event) {
    boolean isVersioned = bucket.getVersioning() == Versioning.ENABLED;
    if (!manifest.getIsDeleteMarker()) {
      ObjectLocks.applyDefault(before, manifest, context.timeMillis());
    }
    Manifest stored =
        manifest
            .setVersion(context.next(Counter.OBJECT_VERSION))
            .setModifiedMillis(context.timeMillis())
            .setIsVersioned(isVersioned)
            .build();
    retainBytes(stored, inline);

    Manifest current = current(key);
    if (current != null) {
      deleteCurrent(key, current);
      if (isVersioned || current.getIsVersioned()) {
        putOld(key, current);
      } else {
        releaseBytes(current);
      }
    }
    if (bucket.getVersioning() == Versioning.SUSPENDED) {
      Manifest oldNull = Versions.oldNull(rows, name, key);
      if (oldNull != null) {
        deleteOld(key, oldNull);
        releaseBytes(oldNull);
      }
    }
    if (stored.getIsDeleteMarker()) {
      putOld(key, stored);
    } else {
      putCurrent(key, stored);
    }
    events.publish(event, key, stored);
    return stored;
  }

  /**
   * Deletes a key: permanently without versioning, otherwise with a delete marker, which it
   * returns.
   */
  @Nullable Manifest delete(String key) {
    if (bucket.getVersioning() != Versioning.UNVERSIONED) {
      return add(
          key,
          Manifest.newBuilder()
              .setIsDeleteMarker(true)
              .setIsExpiryMarker(isExpiry && FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_5),
          ByteString.EMPTY,
          isExpiry ? ObjectEvent.EXPIRE_MARKER : ObjectEvent.DELETE_MARKER);
    }
    Manifest current = current(key);
    if (current != null) {
      remove(key, current);
    }
    return null;
  }

  /** Destroys a version. If it was the latest, the one before it takes its place. */
  void remove(String key, Manifest version) {
    events.publish(isExpiry ? ObjectEvent.EXPIRE : ObjectEvent.DELETE, key, version);
    if (isCurrent(key, version)) {
      deleteCurrent(key, version);
    } else {
      deleteOld(key, version);
    }
    releaseBytes(version);
    if (bucket.getOldVersionCount() > 0 && current(key) == null) {
      Manifest newest = Versions.newestOld(rows, name, key);
      if (newest != null && !newest.getIsDeleteMarker()) {
        deleteOld(key, newest);
        putCurrent(key, newest);
        // The backfill may have passed the current versions, and not yet have reached this one.
        SmallObjects.of(name).mark(rows, newest);
      }
    }
  }

  /** Stores a version again whose bytes have not changed. */
  void rewrite(String key, Manifest version) {
    if (isCurrent(key, version)) {
      rows.put(Table.OBJECT, ObjectRows.objectKey(name, key), ObjectRows.encode(version));
    } else {
      rows.put(Table.OBJECT_VERSION, versionKey(key, version), ObjectRows.encode(version));
    }
  }

  /** Reports that a version's tags were replaced or removed. */
  void publishTags(String key, Manifest version) {
    events.publish(
        version.getTagsCount() > 0 ? ObjectEvent.PUT_TAGS : ObjectEvent.DELETE_TAGS, key, version);
  }

  void countUploads(long uploads, long bytes) {
    bucket.setUploadCount(bucket.getUploadCount() + uploads);
    bucket.setUploadBytes(bucket.getUploadBytes() + bytes);
  }

  /**
   * Writes the bucket's row.
   *
   * @throws dev.trivet.errors.TrivetException BUCKET_QUOTA_EXCEEDED; the caller must roll back
   */
  void save() {
    requireQuota(before, usedBytes(bucket) - usedBytes(before));
    rows.put(Table.BUCKET, ObjectRows.bucketKey(name), bucket.build().toByteArray());
  }

  /** A change that does not add bytes is allowed even above the quota. */
  static void requireQuota(BucketRecord bucket, long addedBytes) {
    long quota = bucket.getQuotaBytes();
    if (quota != 0 && addedBytes > 0 && addedBytes > quota - usedBytes(bucket)) {
      throw ErrorCode.BUCKET_QUOTA_EXCEEDED.exception(
          "bucket '"
              + bucket.getName()
              + "' uses "
              + usedBytes(bucket)
              + " bytes of its quota of "
              + quota
              + ", and "
              + addedBytes
              + " more do not fit");
    }
  }

  private static long usedBytes(BucketRecordOrBuilder bucket) {
    return bucket.getSizeBytes() + bucket.getOldVersionBytes() + bucket.getUploadBytes();
  }

  private boolean isCurrent(String key, Manifest version) {
    Manifest current = current(key);
    return current != null && current.getVersion() == version.getVersion();
  }

  private void putCurrent(String key, Manifest version) {
    rows.put(Table.OBJECT, ObjectRows.objectKey(name, key), ObjectRows.encode(version));
    bucket.setObjectCount(bucket.getObjectCount() + 1);
    bucket.setSizeBytes(bucket.getSizeBytes() + version.getSizeBytes());
  }

  private void deleteCurrent(String key, Manifest version) {
    rows.delete(Table.OBJECT, ObjectRows.objectKey(name, key));
    bucket.setObjectCount(bucket.getObjectCount() - 1);
    bucket.setSizeBytes(bucket.getSizeBytes() - version.getSizeBytes());
  }

  private void putOld(String key, Manifest version) {
    rows.put(Table.OBJECT_VERSION, versionKey(key, version), ObjectRows.encode(version));
    if (!version.getIsVersioned()) {
      rows.put(
          Table.NULL_VERSION,
          ObjectRows.objectKey(name, key),
          ObjectRows.number(version.getVersion()));
    }
    bucket.setOldVersionCount(bucket.getOldVersionCount() + 1);
    bucket.setOldVersionBytes(bucket.getOldVersionBytes() + version.getSizeBytes());
  }

  private void deleteOld(String key, Manifest version) {
    rows.delete(Table.OBJECT_VERSION, versionKey(key, version));
    if (!version.getIsVersioned()) {
      rows.delete(Table.NULL_VERSION, ObjectRows.objectKey(name, key));
    }
    bucket.setOldVersionCount(bucket.getOldVersionCount() - 1);
    bucket.setOldVersionBytes(bucket.getOldVersionBytes() - version.getSizeBytes());
  }

  private byte[] versionKey(String key, Manifest version) {
    return ObjectRows.versionKey(name, key, version.getVersion());
  }

  private void retainBytes(Manifest version, Slice inline) {
    for (Extent extent : version.getExtentsList()) {
      ExtentReferences.retain(context, ExtentId.of(extent.getId()), extent.getSizeBytes());
    }
    if (version.getIsInline()) {
      SmallObjects.of(name).add(context, version, inline);
    }
    if (version.getPartsId() != 0) {
      Parts.countReferences(rows, version.getPartsId(), 1);
    }
  }

  private void releaseBytes(Manifest version) {
    releaseBytes(context, name, version);
  }

  static void releaseBytes(EntryContext context, String bucket, Manifest version) {
    Batch rows = context.rows();
    Parts.releaseExtents(context, version);
    if (version.getIsInline()) {
      SmallObjects.of(bucket).remove(context, version.getVersion());
    }
    if (version.getPartsId() != 0) {
      Parts.countReferences(rows, version.getPartsId(), -1);
    }
  }
}
