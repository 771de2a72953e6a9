package dev.trivet.api.s3.auth;

import dev.trivet.api.blobs.BucketPolicies;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.BucketPolicy.Decision;
import dev.trivet.api.s3.policy.KeyScope;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.TagDigests;
import dev.trivet.store.Rows;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an identity may perform an S3 action. Thread-safe.
 *
 * <p>The action must be within the key's scope and not be denied by the bucket's policy. Then
 * either the user's permissions or the policy must allow it. An anonymous caller has no
 * permissions, even while authentication is off. A policy cannot lock the bucket's owner out of
 * changing the policy.
 */
public final class S3Authorizer {
  private final ObjectStore objects;

  public S3Authorizer(ObjectStore objects) {
    this.objects = objects;
  }

  /**
   * Authorizes one action. For a bucket that does not exist, a user passes and gets the operation's
   * own error.
   *
   * @param rows a view that was opened after the request arrived
   * @return the requester in whose name the action is to be performed
   * @throws S3AuthException if access is denied
   */
  public Requester require(Identity identity, AccessRequest request, Rows rows) {
    return requireAlso(Requester.user(identity.user()), identity, request, rows);
  }

  /** Authorizes a further action of the same request, such as reading the source of a copy. */
  public Requester requireAlso(
      Requester requester, Identity identity, AccessRequest request, Rows rows) {
    if (!identity.isAnonymous()) {
      requireValidKey(identity, rows);
    }
    requireScope(identity.scope(), request);
    S3Action action = request.action();
    // Without the grants of earlier actions, which must not extend to this one.
    BucketAccess access = objects.access(rows, Requester.user(identity.user()));
    if (!identity.isAnonymous()) {
      access.requireUser("use S3");
    }
    if (action == S3Action.CREATE_BUCKET || action == S3Action.LIST_ALL_MY_BUCKETS) {
      if (identity.isAnonymous()) {
        throw denied(identity, request);
      }
      // Many clients create their bucket before each use, which succeeds if it exists.
      if (action == S3Action.CREATE_BUCKET
          && ObjectQueries.bucket(rows, request.bucket()) == null) {
        if (!identity.scope().bucket().isEmpty()) {
          throw S3AuthException.accessDenied("The access key cannot create a bucket.");
        }
        access.requireNewBucket();
      }
      return requester;
    }
    BucketRecord bucket = ObjectQueries.bucket(rows, request.bucket());
    if (bucket == null) {
      if (identity.isAnonymous()) {
        throw ErrorCode.BUCKET_NOT_FOUND.exception();
      }
      return requester;
    }
    if (bucket.getIsUnfinished()) {
      throw access.mayRead(bucket) && !identity.isAnonymous()
          ? ErrorCode.BUCKET_NOT_FOUND.exception("the bucket's import has not finished")
          : ErrorCode.BUCKET_NOT_FOUND.exception();
    }
    requireVersionRights(identity.scope(), action, bucket);
    boolean isPermitted = !identity.isAnonymous() && permits(access, action, bucket);
    if (action.isOnPolicy() && isPermitted && access.mayAdminister(bucket)) {
      return requester;
    }
    BucketPolicy policy = policy(rows, request.bucket());
    ObjectName tagged = BucketPolicies.taggedObject(policy, request);
    Decision decision = BucketPolicies.decide(policy, identity.user(), request, rows);
    if (decision == Decision.DENY || (decision == Decision.NONE && !isPermitted)) {
      throw denied(identity, request);
    }
    Requester allowed =
        tagged != null ? requester.dependingOn(TagDigests.of(rows, tagged)) : requester;
    // Also if the user's own rights suffice: they may be gone when the command is applied.
    return decision == Decision.ALLOW
        ? allowed.allowedByPolicy(bucket, action == S3Action.BYPASS_GOVERNANCE_RETENTION)
        : allowed;
  }

  /** Whether a Deny of the bucket's policy matches the request. */
  public boolean isDeniedByPolicy(Identity identity, AccessRequest request, Rows rows) {
    return BucketPolicies.decide(policy(rows, request.bucket()), identity.user(), request, rows)
        == Decision.DENY;
  }

  /**
   * Whether the bucket's policy allows a request to any anonymous caller who uses TLS. The request
   * must carry the object's tags, as the object may not exist yet.
   */
  public boolean isPublic(AccessRequest request, Rows rows) {
    AccessRequest secure = request.with("aws:SecureTransport", "true");
    BucketPolicy policy = policy(rows, request.bucket());
    return policy != null && policy.evaluate("", secure) == Decision.ALLOW;
  }

  private void requireValidKey(Identity identity, Rows rows) {
    AccessKeyRecord key = AccessKeyTable.find(rows, identity.accessKeyId());
    if (key == null || !identity.isOf(key)) {
      throw S3AuthException.unknownKey(identity.accessKeyId());
    }
    String obstacle = AccessKeyTable.obstacle(rows, key, objects.now(rows));
    if (obstacle != null) {
      throw S3AuthException.accessDenied(obstacle);
    }
  }

  private static void requireScope(KeyScope scope, AccessRequest request) {
    if (scope.isReadOnly() && request.action().level() != S3Action.Level.READ) {
      throw S3AuthException.accessDenied("The access key is read-only.");
    }
    if (request.action() != S3Action.LIST_ALL_MY_BUCKETS && !scope.coversBucket(request.bucket())) {
      throw S3AuthException.accessDenied(
          scope.bucket().isEmpty()
              ? "The access key is only for buckets that start with '" + scope.bucketPrefix() + "'."
              : "The access key is only for the bucket '" + scope.bucket() + "'.");
    }
    if (!scope.bucket().isEmpty()
        && (request.action().level() == S3Action.Level.ADMINISTER
            || request.action() == S3Action.DELETE_BUCKET)) {
      throw S3AuthException.accessDenied("The access key is only for the bucket's objects.");
    }
  }

  /** Tools also delete by version id where there are no old versions. */
  private static void requireVersionRights(KeyScope scope, S3Action action, BucketRecord bucket) {
    if (action == S3Action.DELETE_OBJECT_VERSION
        && !scope.mayDeleteVersions()
        && bucket.getVersioning() != Versioning.UNVERSIONED) {
      throw S3AuthException.accessDenied(
          "The access key was created without --allow-delete-versions.");
    }
    if (action == S3Action.PUT_OBJECT_RETENTION && !scope.maySetRetention()) {
      throw S3AuthException.accessDenied("The access key was created without --allow-retention.");
    }
  }

  private static boolean permits(BucketAccess access, S3Action action, BucketRecord bucket) {
    return switch (action.level()) {
      case READ -> access.mayRead(bucket);
      case WRITE -> access.mayWrite(bucket);
      case ADMINISTER -> access.mayAdminister(bucket);
    };
  }

  private @Nullable BucketPolicy policy(Rows rows, String bucket) {
    try {
      return objects.policies().of(rows, bucket);
    } catch (MalformedPolicyException e) {
      throw S3AuthException.accessDenied("The bucket's policy is invalid: " + e.getMessage());
    }
  }

  private static S3AuthException denied(Identity identity, AccessRequest request) {
    String caller = identity.isAnonymous() ? "An anonymous caller" : "User " + identity.user();
    return S3AuthException.accessDenied(
        caller + " may not perform " + request.action().policyName() + " on this resource.");
  }
}
