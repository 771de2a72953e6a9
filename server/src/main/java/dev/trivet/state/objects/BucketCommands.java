package dev.trivet.state.objects;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.SetBucketOwner;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Table;

/** Creates, changes and deletes buckets. On an exception the caller must roll back. */
public final class BucketCommands {
  private static final int MAX_CONFIG_BYTES = 256 << 10;

  private BucketCommands() {}

  /**
   * Creates an empty bucket.
   *
   * @param owner empty for none
   */
  public static void create(
      EntryContext context, NewBucket command, String owner, boolean isUnfinished) {
    String name = command.getBucket();
    requireValidName(name);
    if (RestoreJobs.isReserved(context.rows(), Section.Kind.BUCKET, name)) {
      throw ErrorCode.RESTORING.exception("a backup is being restored to bucket '" + name + "'");
    }
    if (ObjectQueries.bucket(context.rows(), name) != null) {
      throw ErrorCode.BUCKET_EXISTS.exception();
    }
    BucketRecord.Builder bucket =
        BucketRecord.newBuilder()
            .setName(name)
            .setCreatedMillis(context.timeMillis())
            .setOwner(owner)
            .setIsUnfinished(isUnfinished);
    if (command.getObjectLock()) {
      bucket.setVersioning(Versioning.ENABLED).setObjectLock(ObjectLock.getDefaultInstance());
    }
    write(context, bucket);
  }

  static void requireValidName(String name) {
    if (!ObjectValidation.isBucketName(name)) {
      throw ErrorCode.INVALID_BUCKET_NAME.exception(
          "invalid bucket name '"
              + name
              + "': 3 to 63 characters: a-z, 0-9, '.', '-', beginning and ending with a letter or"
              + " digit");
    }
  }

  public static void setOwner(EntryContext context, SetBucketOwner command) {
    write(context, edit(context, command.getBucket()).setOwner(command.getOwner()));
  }

  public static void delete(EntryContext context, String name) {
    BucketWriter writer = BucketWriter.open(context, name);
    BucketRecord bucket = writer.bucket();
    requireNone(bucket.getObjectCount(), "objects");
    requireNone(bucket.getOldVersionCount(), "noncurrent versions and delete markers");
    if (bucket.getUploadCount() > 0) {
      Listing all =
          Listings.uploads(context.rows(), ListRequest.newBuilder().setBucket(name).build());
      requireNone(all.getMore() ? bucket.getUploadCount() : 0, "multipart uploads");
      all.getUploadsList().forEach(upload -> Uploads.remove(context, writer, upload));
    }
    if (FeatureLevel.in(context.rows()) >= FeatureLevel.EXTENDED_STORAGE) {
      for (BucketConfig.Kind kind : BucketConfig.Kind.values()) {
        if (ObjectQueries.config(context.rows(), name, kind) != null) {
          context.rows().delete(Table.BUCKET_CONFIG, ObjectRows.configKey(kind, name));
        }
      }
    }
    context.rows().delete(Table.BUCKET, ObjectRows.bucketKey(name));
  }

  private static void requireNone(long count, String what) {
    if (count != 0) {
      throw ErrorCode.BUCKET_NOT_EMPTY.exception(
          "the bucket is not empty: it has " + count + " " + what);
    }
  }

  public static void update(EntryContext context, UpdateBucket command) {
    BucketRecord.Builder bucket = edit(context, command.getBucket());
    if (command.hasVersioning()) {
      Versioning wanted = command.getVersioning();
      if (wanted != Versioning.ENABLED && wanted != Versioning.SUSPENDED) {
        throw ErrorCode.INVALID_ARGUMENT.exception("versioning can be enabled or suspended");
      }
      bucket.setVersioning(wanted);
    }
    if (command.hasQuotaBytes()) {
      if (command.getQuotaBytes() < 0) {
        throw ErrorCode.INVALID_ARGUMENT.exception("a quota must be below 2^63 bytes");
      }
      bucket.setQuotaBytes(command.getQuotaBytes());
    }
    if (command.hasSkipsBackups()) {
      bucket.setSkipsBackups(command.getSkipsBackups());
    }
    if (command.getFinishes()) {
      bucket.clearIsUnfinished();
    }
    if (command.hasObjectLock()) {
      ObjectLocks.requireValid(command.getObjectLock());
      bucket.setObjectLock(command.getObjectLock());
    }
    if (bucket.hasObjectLock() && bucket.getVersioning() != Versioning.ENABLED) {
      throw ErrorCode.INVALID_BUCKET_STATE.exception();
    }
    write(context, bucket);
  }

  public static void configure(EntryContext context, ConfigureBucket command) {
    BucketConfig.Kind kind = command.getKind();
    BucketConfig config = command.getConfig();
    if (kind == BucketConfig.Kind.KIND_UNSPECIFIED || kind == BucketConfig.Kind.UNRECOGNIZED) {
      throw ErrorCode.INVALID_ARGUMENT.exception("unknown kind of bucket configuration");
    }
    if (config.getSerializedSize() > MAX_CONFIG_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a bucket configuration has at most 256 KiB, got " + config.getSerializedSize());
    }
    Lifecycle.requireValid(config.getRulesList());
    BucketRecord.Builder bucket = edit(context, command.getBucket());
    if (kind == BucketConfig.Kind.NOTIFICATION) {
      BucketEvents.requireWebhooks(context.rows(), command.getBucket(), config.getEventRulesList());
      write(context, bucket.setHasEventRules(command.hasConfig()));
    }
    byte[] key = ObjectRows.configKey(kind, command.getBucket());
    if (command.hasConfig()) {
      context.rows().put(Table.BUCKET_CONFIG, key, ObjectRows.encode(config));
    } else {
      context.rows().delete(Table.BUCKET_CONFIG, key);
    }
    if (kind == BucketConfig.Kind.POLICY) {
      write(
          context,
          bucket.setPolicyVersion(command.hasConfig() ? context.next(Counter.OBJECT_VERSION) : 0));
    }
  }

  private static BucketRecord.Builder edit(EntryContext context, String name) {
    return BucketWriter.open(context, name).bucket().toBuilder();
  }

  private static void write(EntryContext context, BucketRecord.Builder bucket) {
    context
        .rows()
        .put(Table.BUCKET, ObjectRows.bucketKey(bucket.getName()), bucket.build().toByteArray());
  }
}
