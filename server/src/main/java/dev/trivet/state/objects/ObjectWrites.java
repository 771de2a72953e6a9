package dev.trivet.state.objects;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.DeletedObject;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.webhooks.ObjectEvent;
import dev.trivet.store.Rows;
import java.util.HexFormat;
import java.util.List;

/** Puts, copies, updates and deletions of objects. On an exception the caller must roll back. */
public final class ObjectWrites {
  private static final int MAX_DELETIONS = 1_000;

  private ObjectWrites() {}

  /** Fails as a put of this size would. */
  public static void checkPut(Rows rows, BucketRecord bucket, PutObject put, long sizeBytes) {
    ObjectValidation.requireKey(put.getKey());
    ObjectValidation.requireValid(put.getAttributes());
    ObjectLocks.requireValid(bucket, put.getAttributes(), Counter.LOG_TIME.in(rows));
    ObjectConditions.check(
        put.getConditions(), ObjectQueries.head(rows, put.getBucket(), put.getKey()));
    if (bucket.getQuotaBytes() != 0) {
      Manifest replaced =
          bucket.getVersioning() == Versioning.ENABLED
              ? null
              : Versions.find(rows, put.getBucket(), put.getKey(), Manifests.NULL_VERSION);
      BucketWriter.requireQuota(
          bucket, sizeBytes - (replaced == null ? 0 : replaced.getSizeBytes()));
    }
  }

  public static ObjectResult put(EntryContext context, PutObject command) {
    Content content = command.getContent();
    ObjectValidation.requireValid(content);
    BucketWriter bucket = BucketWriter.open(context, command.getBucket());
    checkPut(context.rows(), bucket.bucket(), command, content.getSizeBytes());
    requireUsable(context, content);

    Manifest.Builder manifest =
        manifestOf(command.getAttributes())
            .setSizeBytes(content.getSizeBytes())
            .setSha256(content.getSha256())
            .setEtag(HexFormat.of().formatHex(content.getMd5().toByteArray()))
            .setIsInline(content.getPiecesCount() == 0);
    if (content.hasChecksum()) {
      manifest.setChecksum(content.getChecksum());
    }
    for (Piece piece : content.getPiecesList()) {
      if (piece.getLength() != piece.getExtent().getSizeBytes()) {
        throw ErrorCode.INVALID_ARGUMENT.exception("only a part can use a range of an extent");
      }
      manifest.addExtents(piece.getExtent());
    }
    ObjectEvent event = command.getIsFormUpload() ? ObjectEvent.POST : ObjectEvent.PUT;
    Manifest stored = bucket.add(command.getKey(), manifest, content.getInline(), event);
    bucket.save();
    return bucket.result().setManifest(stored).build();
  }

  public static ObjectResult copy(EntryContext context, CopyObject command) {
    ObjectValidation.requireKey(command.getKey());
    ObjectValidation.requireValid(command.getAttributes());
    Checksums.requireValid(command.getChecksum());
    BucketWriter bucket = BucketWriter.open(context, command.getBucket());
    ObjectLocks.requireValid(bucket.bucket(), command.getAttributes(), context.timeMillis());
    ObjectName from = command.getSource();
    BucketRecord sourceBucket = ObjectQueries.requireBucket(context.rows(), from.getBucket());
    Manifest source =
        Versions.require(context.rows(), from.getBucket(), from.getKey(), from.getVersionId());
    ObjectConditions.check(command.getSourceConditions(), source);
    ObjectConditions.check(command.getConditions(), bucket.current(command.getKey()));

    Slice inline =
        source.getIsInline()
            ? SmallObjects.of(from.getBucket()).require(context.rows(), source)
            : Slice.getDefaultInstance();
    Manifest stored =
        bucket.add(command.getKey(), copyOf(source, command), inline, ObjectEvent.COPY);
    bucket.save();
    boolean hasIds = sourceBucket.getVersioning() != Versioning.UNVERSIONED;
    return bucket
        .result()
        .setManifest(stored)
        .setSourceVersionId(hasIds ? Manifests.versionId(source) : "")
        .build();
  }

  private static Manifest.Builder copyOf(Manifest source, CopyObject command) {
    Manifest.Builder copy =
        source.toBuilder().clearRetention().clearLegalHold().clearImportedFrom();
    ObjectAttributes.Builder taken = command.getAttributes().toBuilder();
    if (command.getReplaceMetadata()) {
      copy.clearContentType().clearMetadata().clearHeaders();
    } else {
      taken.clearContentType().clearMetadata().clearHeaders();
    }
    if (command.getReplaceTags()) {
      copy.clearTags();
    } else {
      taken.clearTags();
    }
    if (command.hasChecksum()) {
      copy.setChecksum(command.getChecksum());
    }
    return copy.mergeFrom(manifestOf(taken.build()).build());
  }

  /**
   * Changes tags, retention or legal hold.
   *
   * @param mayBypass whether the caller may bypass governance retention
   */
  public static ObjectResult update(EntryContext context, UpdateObject command, boolean mayBypass) {
    ObjectName name = command.getObject();
    ObjectValidation.requireValidTags(command.getTags().getTagsMap());
    BucketWriter bucket = BucketWriter.open(context, name.getBucket());
    if (command.hasRetention() || command.hasLegalHold()) {
      ObjectLocks.requireEnabled(bucket.bucket());
    }
    Manifest old =
        Versions.require(context.rows(), name.getBucket(), name.getKey(), name.getVersionId());

    Manifest.Builder changed = old.toBuilder();
    if (command.hasTags()) {
      changed.clearTags().putAllTags(command.getTags().getTagsMap());
    }
    if (command.hasLegalHold()) {
      changed.setLegalHold(command.getLegalHold());
    }
    if (command.hasRetention()) {
      Retention wanted = command.getRetention();
      if (wanted.getMode() == Retention.Mode.NONE) {
        changed.clearRetention();
      } else {
        ObjectLocks.requireValid(wanted, context.timeMillis());
        changed.setRetention(wanted);
      }
      ObjectLocks.requireChangeable(
          old, wanted, context.timeMillis(), mayBypass && command.getBypassGovernance());
    }
    bucket.rewrite(name.getKey(), changed.build());
    if (command.hasTags()) {
      bucket.publishTags(name.getKey(), changed.build());
    }
    return bucket.result().setManifest(changed).build();
  }

  /** A deletion that fails changes nothing, and does not stop the others. */
  public static ObjectResult delete(
      EntryContext context, DeleteObjects command, boolean mayBypass) {
    if (command.getObjectsCount() > MAX_DELETIONS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a request deletes at most 1000 objects, got " + command.getObjectsCount());
    }
    BucketWriter bucket = BucketWriter.open(context, command.getBucket());
    ObjectResult.Builder result = bucket.result();
    for (Deletion deletion : command.getObjectsList()) {
      try {
        result.addDeleted(
            delete(context, bucket, deletion, mayBypass && command.getBypassGovernance()));
      } catch (TrivetException e) {
        result.addDeleted(
            DeletedObject.newBuilder()
                .setVersionId(deletion.getVersionId())
                .setErrorCode(e.code().name())
                .setErrorMessage(String.valueOf(e.getMessage())));
      }
    }
    bucket.save();
    return result.build();
  }

  private static DeletedObject delete(
      EntryContext context, BucketWriter bucket, Deletion deletion, boolean isBypassed) {
    String key = deletion.getKey();
    String versionId = deletion.getVersionId();
    ObjectValidation.requireKey(key);
    Manifest target =
        versionId.isEmpty()
            ? bucket.current(key)
            : Versions.find(context.rows(), bucket.bucket().getName(), key, versionId);
    if (!ObjectConditions.hold(deletion.getConditions(), target)) {
      throw (target == null ? ErrorCode.OBJECT_NOT_FOUND : ErrorCode.PRECONDITION_FAILED)
          .exception();
    }
    DeletedObject.Builder deleted = DeletedObject.newBuilder().setVersionId(versionId);
    if (versionId.isEmpty()) {
      Manifest marker = bucket.delete(key);
      if (marker != null) {
        deleted.setVersionId(Manifests.versionId(marker)).setIsDeleteMarker(true);
      }
    } else if (target != null) {
      if (ObjectLocks.isLocked(target, context.timeMillis(), isBypassed)) {
        throw ErrorCode.OBJECT_LOCKED.exception();
      }
      bucket.remove(key, target);
      deleted.setIsDeleteMarker(target.getIsDeleteMarker());
    }
    return deleted.build();
  }

  static Manifest.Builder manifestOf(ObjectAttributes attributes) {
    Manifest.Builder manifest =
        Manifest.newBuilder()
            .setContentType(attributes.getContentType())
            .putAllMetadata(attributes.getMetadataMap())
            .putAllHeaders(attributes.getHeadersMap())
            .putAllTags(attributes.getTagsMap());
    if (attributes.hasRetention()) {
      manifest.setRetention(attributes.getRetention());
    }
    if (attributes.hasLegalHold()) {
      manifest.setLegalHold(attributes.getLegalHold());
    }
    return manifest;
  }

  static void requireUsable(EntryContext context, Content content) {
    if (content.getPiecesCount() > 0) {
      requireUsable(
          context,
          content.getPiecesList().stream().map(Piece::getExtent).toList(),
          content.getBeganMillis());
    }
  }

  /** No node may have deleted the extents' files. */
  static void requireUsable(EntryContext context, List<Extent> extents, long beganMillis) {
    long ageMillis = context.timeMillis() - beganMillis;
    if (ageMillis > ObjectCommands.MAX_UPLOAD_AGE_MILLIS) {
      throw ErrorCode.UPLOAD_EXPIRED.exception(
          "the upload took "
              + ageMillis / 1000
              + " s to commit, allowed are "
              + ObjectCommands.MAX_UPLOAD_AGE_MILLIS / 1000);
    }
    for (Extent extent : extents) {
      if (!ExtentReferences.mayRetain(context, ExtentId.of(extent.getId()))) {
        throw ErrorCode.UPLOAD_EXPIRED.exception(
            "the manifest names an extent that was deleted meanwhile");
      }
    }
  }
}
