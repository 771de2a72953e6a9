package dev.trivet.state.objects;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link TransferStep}. On an exception the caller must roll back.
 *
 * <p>An imported version is accepted only if the key's latest one is still the one that the import
 * saw.
 */
public final class TransferSteps {
  private static final int MAX_TOKEN_CHARS = 128;
  private static final int MAX_SOURCE_BYTES = 2_048;
  private static final int SHA256_BYTES = 32;
  private static final int MD5_BYTES = 16;

  private TransferSteps() {}

  /** The bucket and key that a step writes. */
  public static ObjectName target(TransferStep step) {
    UploadName upload = step.getCompleteUpload().getUpload();
    return switch (step.getKindCase()) {
      case CREATE_UPLOAD ->
          name(step.getCreateUpload().getBucket(), step.getCreateUpload().getKey());
      case COMPLETE_UPLOAD -> name(upload.getBucket(), upload.getKey());
      case PUT -> name(step.getPut().getBucket(), step.getPut().getKey());
      case DELETE_MARKER -> step.getDeleteMarker();
      case KIND_NOT_SET -> throw ErrorCode.INVALID_ARGUMENT.exception("a transfer step is empty");
    };
  }

  public static ObjectResult apply(EntryContext context, TransferStep step, String user) {
    ObjectName name = target(step);
    ObjectValidation.requireKey(name.getKey());
    requireValid(step);
    if (step.hasCreateUpload()) {
      return Uploads.create(context, step.getCreateUpload(), user, step.getResumeToken());
    }
    if (step.hasSource()) {
      Manifest latest = undoExpiry(context, name);
      if (latest != null && latest.getImportedFrom().equals(step.getSource())) {
        return ObjectResult.newBuilder().setManifest(latest).build();
      }
      if (isWrittenSince(context, latest, step.getFollowsVersion())) {
        throw ErrorCode.PRECONDITION_FAILED.exception(
            "the key was written in Trivet during the import");
      }
    }
    // Requiring an open upload also ensures that only a new version is changed below.
    ObjectAttributes attributes =
        step.hasCompleteUpload()
            ? Uploads.require(context.rows(), step.getCompleteUpload().getUpload()).getAttributes()
            : step.getPut().getAttributes();
    Manifest.Builder version = addVersion(context, step).toBuilder();
    if (!step.getSha256().isEmpty()) {
      version.setSha256(step.getSha256());
    }
    if (step.hasSource()) {
      version.setImportedFrom(step.getSource());
      version.setModifiedMillis(
          Math.clamp(step.getSource().getModifiedMillis(), 0, context.timeMillis()));
      if (!attributes.hasRetention()) {
        version.clearRetention();
      }
    }
    BucketWriter bucket = BucketWriter.open(context, name.getBucket());
    bucket.rewrite(name.getKey(), version.build());
    return bucket.result().setManifest(version).build();
  }

  /**
   * Removes the marker with which a lifecycle rule expired a key, and returns what is then latest.
   */
  private static @Nullable Manifest undoExpiry(EntryContext context, ObjectName name) {
    Manifest latest = Versions.find(context.rows(), name.getBucket(), name.getKey(), "");
    // A restore can bring such a marker into a cluster of a lower level.
    if (latest == null
        || !latest.getIsExpiryMarker()
        || FeatureLevel.in(context.rows()) < FeatureLevel.VERSION_0_5) {
      return latest;
    }
    BucketWriter bucket = BucketWriter.open(context, name.getBucket());
    bucket.remove(name.getKey(), latest);
    bucket.save();
    return Versions.find(context.rows(), name.getBucket(), name.getKey(), "");
  }

  /** From level 8 on, the removal of versions is no write, because lifecycle rules do that. */
  private static boolean isWrittenSince(
      EntryContext context, @Nullable Manifest latest, long seenVersion) {
    long version = latest == null ? 0 : latest.getVersion();
    return FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_5
        ? Long.compareUnsigned(version, seenVersion) > 0
        : version != seenVersion;
  }

  private static Manifest addVersion(EntryContext context, TransferStep step) {
    if (step.hasPut()) {
      return ObjectWrites.put(context, step.getPut()).getManifest();
    }
    if (step.hasCompleteUpload()) {
      return Uploads.complete(context, step.getCompleteUpload(), step.getMd5()).getManifest();
    }
    BucketWriter bucket = BucketWriter.open(context, step.getDeleteMarker().getBucket());
    require(
        step.hasSource() && bucket.bucket().getVersioning() == Versioning.ENABLED,
        "an imported delete marker needs a source and a bucket with versioning");
    Manifest marker = requireNonNull(bucket.delete(step.getDeleteMarker().getKey()));
    bucket.save();
    return marker;
  }

  private static void requireValid(TransferStep step) {
    int sha256 = step.getSha256().size();
    int md5 = step.getMd5().size();
    require(
        step.hasCompleteUpload() || sha256 + md5 == 0,
        "only the completion of an upload takes digests");
    require(
        (sha256 == 0 || sha256 == SHA256_BYTES) && (md5 == 0 || md5 == MD5_BYTES),
        "a SHA-256 has 32 bytes, and an MD5 16");
    require(
        step.getResumeToken().length() <= MAX_TOKEN_CHARS,
        "a resume token has at most 128 characters");
    require(
        !step.hasSource()
            || (!step.getSource().getBucket().isEmpty()
                && step.getSource().getSerializedSize() <= MAX_SOURCE_BYTES),
        "the source of an import names a bucket and has at most 2 KiB");
  }

  private static void require(boolean isValid, String message) {
    if (!isValid) {
      throw ErrorCode.INVALID_ARGUMENT.exception(message);
    }
  }

  private static ObjectName name(String bucket, String key) {
    return ObjectName.newBuilder().setBucket(bucket).setKey(key).build();
  }
}
