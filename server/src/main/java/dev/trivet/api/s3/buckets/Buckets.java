package dev.trivet.api.s3.buckets;

import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.call.BodyChecks;
import dev.trivet.api.s3.call.CannedAcls;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectLock;
import dev.trivet.proto.blobs.RemoveBucket;
import dev.trivet.proto.blobs.Retention;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Creating, deleting and listing buckets, and their versioning and object lock. */
public final class Buckets {
  private static final int MAX_LISTED = 10_000;
  private static final String REGION = "us-east-1";

  private Buckets() {}

  /** ListBuckets. */
  public static void list(S3Call call) {
    String prefix = call.queryText("prefix");
    int limit = Math.clamp(call.queryCount("max-buckets", MAX_LISTED), 1, MAX_LISTED);
    Identity identity = call.identity();
    List<BucketRecord> found;
    try (ReadView view = call.view()) {
      Requester requester = call.authorize(view, S3Action.LIST_ALL_MY_BUCKETS);
      BucketAccess access = call.backend().objects().access(view, requester);
      found =
          ObjectQueries.buckets(
              view,
              call.queryText("continuation-token"),
              bucket ->
                  bucket.getName().startsWith(prefix)
                      && !bucket.getIsUnfinished()
                      && identity.scope().coversBucket(bucket.getName())
                      && access.mayRead(bucket),
              limit + 1);
    }
    XmlWriter xml = XmlWriter.document("ListAllMyBucketsResult");
    S3Call.addUser(xml, "Owner", identity.user()).open("Buckets");
    for (BucketRecord bucket : found.subList(0, Math.min(limit, found.size()))) {
      xml.open("Bucket")
          .add("Name", bucket.getName())
          .add("CreationDate", XmlWriter.timestamp(bucket.getCreatedMillis()))
          .close();
    }
    xml.close().addIfPresent("Prefix", prefix);
    if (found.size() > limit) {
      xml.add("ContinuationToken", found.get(limit - 1).getName());
    }
    call.respond(xml);
  }

  /**
   * CreateBucket. A cluster has no regions, so any location constraint is met. As in us-east-1,
   * creating a bucket that the caller can use already succeeds. Tags are a second command, so a
   * retry adds them to a bucket that has none.
   */
  public static void create(S3Call call) {
    boolean withLock = call.headers().isTrue("x-amz-bucket-object-lock-enabled");
    Requester requester;
    BucketRecord existing;
    try (ReadView view = call.view()) {
      requester = call.authorize(view, S3Action.CREATE_BUCKET);
      existing = ObjectQueries.bucket(view, call.bucket());
      if (existing != null
          && (existing.getIsUnfinished()
              || !call.backend().objects().access(view, requester).mayWrite(existing))) {
        throw S3Error.BUCKET_ALREADY_EXISTS.exception();
      }
      if (CannedAcls.isPublicRead(call.headers())) {
        CannedAcls.requirePublic(call, view, Map.of());
      }
    }
    if (existing != null && withLock && !existing.hasObjectLock()) {
      throw S3Error.BUCKET_ALREADY_OWNED_BY_YOU.exception("The bucket exists without object lock");
    }
    Map<String, String> tags = call.readBody(BodyChecks.of(call.headers()), Buckets::parseTags);
    if (existing == null) {
      NewBucket.Builder bucket =
          NewBucket.newBuilder().setBucket(call.bucket()).setObjectLock(withLock);
      var _ = call.writer(requester).apply(ObjectCommand.newBuilder().setCreateBucket(bucket));
    }
    if (!tags.isEmpty()) {
      BucketConfigs.putFirstTags(call, tags);
    }
    call.setHeader("Location", "/" + call.bucket());
    call.respond(200);
  }

  /** Returns the tags of a new bucket, and rejects settings that are not implemented. */
  private static Map<String, String> parseTags(byte[] body) {
    if (body.length == 0) {
      return Map.of();
    }
    XmlElement settings = XmlElement.parse(body, "CreateBucketConfiguration");
    for (XmlElement setting : settings.children()) {
      if (!Set.of("LocationConstraint", "Tags").contains(setting.name())
          && !setting.children().isEmpty()) {
        throw S3Error.NOT_IMPLEMENTED.exception(
            setting.name() + " is not implemented for a new bucket");
      }
    }
    XmlElement tags = settings.find("Tags");
    return tags == null
        ? Map.of()
        : Tags.fromElements(tags.allowOnly("Tag").all("Tag"), Tags.MAX_OF_BUCKET);
  }

  public static void delete(S3Call call) {
    RemoveBucket.Builder bucket = RemoveBucket.newBuilder().setBucket(call.bucket());
    var _ =
        call.writer(S3Action.DELETE_BUCKET)
            .apply(ObjectCommand.newBuilder().setDeleteBucket(bucket));
    call.respond(204);
  }

  public static void head(S3Call call) {
    var _ = record(call, S3Action.LIST_BUCKET);
    call.setHeader("x-amz-bucket-region", REGION);
    call.respond(200);
  }

  /** GetBucketLocation. An empty constraint stands for us-east-1. */
  public static void getLocation(S3Call call) {
    var _ = record(call, S3Action.GET_BUCKET_LOCATION);
    call.respond(XmlWriter.document("LocationConstraint"));
  }

  public static void getVersioning(S3Call call) {
    XmlWriter xml = XmlWriter.document("VersioningConfiguration");
    call.respond(
        switch (record(call, S3Action.GET_BUCKET_VERSIONING).getVersioning()) {
          case ENABLED -> xml.add("Status", "Enabled");
          case SUSPENDED -> xml.add("Status", "Suspended");
          case UNVERSIONED, UNRECOGNIZED -> xml;
        });
  }

  public static void putVersioning(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_BUCKET_VERSIONING);
    Versioning versioning = call.readXml(Buckets::parseVersioning, "VersioningConfiguration");
    update(call, writer, UpdateBucket.newBuilder().setVersioning(versioning));
  }

  private static Versioning parseVersioning(XmlElement xml) {
    XmlElement mfa = xml.allowOnly("Status", "MfaDelete").find("MfaDelete");
    if (mfa != null && !mfa.token().equals("Disabled")) {
      throw S3Error.NOT_IMPLEMENTED.exception("MFA delete is not implemented");
    }
    return switch (xml.require("Status").token()) {
      case "Enabled" -> Versioning.ENABLED;
      case "Suspended" -> Versioning.SUSPENDED;
      default -> throw XmlElement.malformed("Status must be Enabled or Suspended");
    };
  }

  public static void getObjectLock(S3Call call) {
    BucketRecord bucket = record(call, S3Action.GET_BUCKET_OBJECT_LOCK_CONFIGURATION);
    if (!bucket.hasObjectLock()) {
      throw S3Error.OBJECT_LOCK_CONFIGURATION_NOT_FOUND_ERROR.exception();
    }
    ObjectLock lock = bucket.getObjectLock();
    XmlWriter xml =
        XmlWriter.document("ObjectLockConfiguration").add("ObjectLockEnabled", "Enabled");
    if (lock.getDefaultMode() != Retention.Mode.NONE) {
      xml.open("Rule")
          .open("DefaultRetention")
          .add("Mode", lock.getDefaultMode().name())
          .add(lock.getDays() > 0 ? "Days" : "Years", Math.max(lock.getDays(), lock.getYears()));
    }
    call.respond(xml);
  }

  public static void putObjectLock(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_BUCKET_OBJECT_LOCK_CONFIGURATION);
    ObjectLock lock = call.readXml(Buckets::parseObjectLock, "ObjectLockConfiguration");
    update(call, writer, UpdateBucket.newBuilder().setObjectLock(lock));
  }

  private static ObjectLock parseObjectLock(XmlElement xml) {
    if (!xml.allowOnly("ObjectLockEnabled", "Rule")
        .require("ObjectLockEnabled")
        .token()
        .equals("Enabled")) {
      throw XmlElement.malformed("ObjectLockEnabled must be Enabled");
    }
    XmlElement rule = xml.find("Rule");
    if (rule == null) {
      return ObjectLock.getDefaultInstance();
    }
    XmlElement retention = rule.require("DefaultRetention").allowOnly("Mode", "Days", "Years");
    String mode = retention.require("Mode").token();
    if (!mode.equals("GOVERNANCE") && !mode.equals("COMPLIANCE")) {
      throw XmlElement.malformed("Mode must be GOVERNANCE or COMPLIANCE");
    }
    boolean isInDays = retention.find("Days") != null;
    if (isInDays && retention.find("Years") != null) {
      throw XmlElement.malformed("DefaultRetention has Days or Years, not both");
    }
    int period = retention.require(isInDays ? "Days" : "Years").asInt();
    if (period < 1) {
      throw S3Error.INVALID_RETENTION_PERIOD.exception("The retention period must be positive");
    }
    ObjectLock.Builder lock = ObjectLock.newBuilder().setDefaultMode(Retention.Mode.valueOf(mode));
    return (isInDays ? lock.setDays(period) : lock.setYears(period)).build();
  }

  private static BucketRecord record(S3Call call, S3Action action) {
    return call.read(action, reader -> reader.bucket(call.bucket()));
  }

  private static void update(S3Call call, ObjectWriter writer, UpdateBucket.Builder update) {
    var _ =
        writer.apply(ObjectCommand.newBuilder().setUpdateBucket(update.setBucket(call.bucket())));
    call.respond(200);
  }
}
