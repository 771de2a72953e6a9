package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.BucketPolicy.Decision;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Versions;
import dev.trivet.store.Rows;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Evaluates the stored policies of buckets, for every API. Thread-safe. */
public final class BucketPolicies {
  private static final int MAX_CACHED = 256;

  private record Cached(ByteString json, BucketPolicy policy) {}

  /** By bucket. Emptied when it is full. */
  private final Map<String, Cached> cache = new ConcurrentHashMap<>();

  BucketPolicies() {}

  /**
   * A bucket's policy; null if it has none.
   *
   * @throws MalformedPolicyException if this version cannot parse it. It may contain a Deny.
   */
  public @Nullable BucketPolicy of(Rows rows, String bucket) {
    BucketConfig policy = ObjectQueries.config(rows, bucket, BucketConfig.Kind.POLICY);
    if (policy == null) {
      return null;
    }
    ByteString json = policy.getDocument();
    Cached cached = cache.get(bucket);
    if (cached == null || !cached.json().equals(json)) {
      cached = new Cached(json, BucketPolicy.parse(json.toStringUtf8(), bucket));
      if (cache.size() >= MAX_CACHED) {
        cache.clear();
      }
      cache.put(bucket, cached);
    }
    return cached.policy();
  }

  /**
   * Decides on a request, with the tags that its object has now.
   *
   * @param user empty for an anonymous caller
   */
  public static Decision decide(
      @Nullable BucketPolicy policy, String user, AccessRequest request, Rows rows) {
    if (policy == null) {
      return Decision.NONE;
    }
    ObjectName name = taggedObject(policy, request);
    Manifest object =
        name == null
            ? null
            : Versions.find(rows, name.getBucket(), name.getKey(), name.getVersionId());
    return policy.evaluate(
        user,
        object == null
            ? request
            : request.withTags(AccessRequest.EXISTING_TAG, object.getTagsMap()));
  }

  /** The version on whose tags the decision may depend, or null if there is none. */
  public static @Nullable ObjectName taggedObject(
      @Nullable BucketPolicy policy, AccessRequest request) {
    String versionId = request.context().getOrDefault("s3:versionid", "");
    // A malformed version id names no object. The operation reports it.
    if (policy == null
        || request.key().isEmpty()
        || !policy.dependsOnExistingTags(request.action())
        || !Versions.isWellFormed(versionId)) {
      return null;
    }
    return ObjectName.newBuilder()
        .setBucket(request.bucket())
        .setKey(request.key())
        .setVersionId(versionId)
        .build();
  }

  /**
   * Throws PERMISSION_DENIED if a Deny matches. A caller without access gets the operation's own
   * error.
   */
  void requireNoDeny(Rows rows, String user, BucketAccess access, AccessRequest request) {
    BucketPolicy policy;
    try {
      policy = of(rows, request.bucket());
    } catch (MalformedPolicyException e) {
      if (isBound(rows, access, request)) {
        throw ErrorCode.PERMISSION_DENIED.exception(
            "permission denied: the bucket's policy is invalid: " + e.getMessage(), e);
      }
      return;
    }
    if (policy != null
        && decide(policy, user, PolicyContext.addTo(request), rows) == Decision.DENY
        && isBound(rows, access, request)) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "permission denied: the policy of bucket %s denies %s"
              .formatted(request.bucket(), request.action().policyName()));
    }
  }

  /** As in S3, a policy cannot lock the bucket's owner out of changing it. */
  private static boolean isBound(Rows rows, BucketAccess access, AccessRequest request) {
    BucketRecord bucket = ObjectQueries.bucket(rows, request.bucket());
    return bucket != null
        && access.mayRead(bucket)
        && !(request.action().isOnPolicy() && access.mayAdminister(bucket));
  }
}
