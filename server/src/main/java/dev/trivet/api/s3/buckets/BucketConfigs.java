package dev.trivet.api.s3.buckets;

import com.google.protobuf.ByteString;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.s3.call.BodyChecks;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.BucketConfig.Kind;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Getting, putting and deleting a bucket's lifecycle, CORS rules, policy and tags. */
public final class BucketConfigs {
  private static final String XML = "application/xml";

  private BucketConfigs() {}

  public static void getLifecycle(S3Call call) {
    BucketConfig config =
        get(
            call,
            S3Action.GET_LIFECYCLE_CONFIGURATION,
            Kind.LIFECYCLE,
            S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION);
    call.setHeader(LifecycleXml.MINIMUM_SIZE_HEADER, LifecycleXml.minimumSize(config));
    call.respond(LifecycleXml.write(config));
  }

  public static void putLifecycle(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_LIFECYCLE_CONFIGURATION);
    BucketConfig config =
        LifecycleXml.withMinimumSize(
            call.readXml(
                LifecycleXml::read, "LifecycleConfiguration", "BucketLifecycleConfiguration"),
            call.headers().get(LifecycleXml.MINIMUM_SIZE_HEADER));
    set(call, writer, Kind.LIFECYCLE, config);
    call.setHeader(LifecycleXml.MINIMUM_SIZE_HEADER, LifecycleXml.minimumSize(config));
    call.respond(200);
  }

  public static void deleteLifecycle(S3Call call) {
    delete(call, S3Action.PUT_LIFECYCLE_CONFIGURATION, Kind.LIFECYCLE);
  }

  public static void getCors(S3Call call) {
    BucketConfig config =
        get(call, S3Action.GET_BUCKET_CORS, Kind.CORS, S3Error.NO_SUCH_CORS_CONFIGURATION);
    call.respond(200, XML, config.getDocument());
  }

  public static void putCors(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_BUCKET_CORS);
    set(
        call,
        writer,
        Kind.CORS,
        document(CorsRule.write(call.readXml(CorsRule::read, CorsRule.ROOT))));
    call.respond(200);
  }

  public static void deleteCors(S3Call call) {
    delete(call, S3Action.PUT_BUCKET_CORS, Kind.CORS);
  }

  public static void getTagging(S3Call call) {
    BucketConfig config =
        get(call, S3Action.GET_BUCKET_TAGGING, Kind.TAGS, S3Error.NO_SUCH_TAG_SET);
    call.respond(200, XML, config.getDocument());
  }

  public static void putTagging(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_BUCKET_TAGGING);
    Map<String, String> tags =
        call.readXml(xml -> Tags.fromXml(xml, Tags.MAX_OF_BUCKET), "Tagging");
    set(call, writer, Kind.TAGS, tags.isEmpty() ? null : document(Tags.toXml(tags).finish()));
    call.respond(204);
  }

  /** Stores the tags of CreateBucket, which never replace others. */
  static void putFirstTags(S3Call call, Map<String, String> tags) {
    BucketConfig wanted = document(Tags.toXml(tags).finish());
    BucketConfig stored =
        call.read(S3Action.PUT_BUCKET_TAGGING, reader -> reader.config(call.bucket(), Kind.TAGS));
    if (stored == null) {
      set(call, call.writer(S3Action.PUT_BUCKET_TAGGING), Kind.TAGS, wanted);
    } else if (!stored.equals(wanted)) {
      throw S3Error.BUCKET_ALREADY_OWNED_BY_YOU.exception("The bucket exists with other tags");
    }
  }

  public static void deleteTagging(S3Call call) {
    delete(call, S3Action.PUT_BUCKET_TAGGING, Kind.TAGS);
  }

  public static void getPolicy(S3Call call) {
    BucketConfig config =
        get(call, S3Action.GET_BUCKET_POLICY, Kind.POLICY, S3Error.NO_SUCH_BUCKET_POLICY);
    call.respond(200, "application/json", config.getDocument());
  }

  public static void getPolicyStatus(S3Call call) {
    BucketConfig config =
        call.read(
            S3Action.GET_BUCKET_POLICY_STATUS, reader -> reader.config(call.bucket(), Kind.POLICY));
    boolean isPublic = config != null && ImportedConfigs.isPublic(call.bucket(), config);
    call.respond(XmlWriter.document("PolicyStatus").add("IsPublic", isPublic));
  }

  public static void putPolicy(S3Call call) {
    ObjectWriter writer = call.writer(S3Action.PUT_BUCKET_POLICY);
    ByteString json = call.readBody(BodyChecks.of(call.headers()), ByteString::copyFrom);
    try {
      var _ = BucketPolicy.parse(json, call.bucket());
    } catch (MalformedPolicyException e) {
      throw S3Error.MALFORMED_POLICY.exception(String.valueOf(e.getMessage()));
    }
    set(call, writer, Kind.POLICY, document(json));
    call.respond(204);
  }

  public static void deletePolicy(S3Call call) {
    delete(call, S3Action.DELETE_BUCKET_POLICY, Kind.POLICY);
  }

  private static BucketConfig document(ByteString bytes) {
    return BucketConfig.newBuilder().setDocument(bytes).build();
  }

  private static BucketConfig get(S3Call call, S3Action action, Kind kind, S3Error absent) {
    BucketConfig config = call.read(action, reader -> reader.config(call.bucket(), kind));
    if (config == null) {
      throw absent.exception();
    }
    return config;
  }

  private static void delete(S3Call call, S3Action action, Kind kind) {
    set(call, call.writer(action), kind, null);
    call.respond(204);
  }

  private static void set(
      S3Call call, ObjectWriter writer, Kind kind, @Nullable BucketConfig config) {
    ConfigureBucket.Builder command =
        ConfigureBucket.newBuilder().setBucket(call.bucket()).setKind(kind);
    if (config != null) {
      command.setConfig(config);
    }
    var _ = writer.apply(ObjectCommand.newBuilder().setConfigureBucket(command));
  }
}
