package dev.trivet.api.s3.call;

import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.store.Rows;
import java.util.Map;
import java.util.Set;

/**
 * The {@code x-amz-acl} header. No ACL is stored, so one is accepted only if it changes nothing.
 */
public final class CannedAcls {
  private static final String HEADER = "x-amz-acl";
  private static final String PUBLIC_READ = "public-read";

  /** These grant nothing to anybody but the bucket's owner. */
  private static final Set<String> PRIVATE =
      Set.of("", "private", "bucket-owner-full-control", "bucket-owner-read");

  private CannedAcls() {}

  /** Leaves {@code public-read} to the operation, which must call {@link #requirePublic}. */
  static void requireSupported(RequestHeaders headers) {
    String acl = headers.values().getOrDefault(HEADER, "");
    if (!PRIVATE.contains(acl) && !acl.equals(PUBLIC_READ)) {
      throw notImplemented(
          "The ACL "
              + acl
              + " is not implemented. Send the ACL private or none, and grant access with a bucket policy");
    }
  }

  public static boolean isPublicRead(RequestHeaders headers) {
    return PUBLIC_READ.equals(headers.get(HEADER));
  }

  /**
   * Requires that the bucket's policy already grants what {@code public-read} would: reading the
   * request's object, or listing its bucket.
   *
   * @param tags those that the object will have
   */
  public static void requirePublic(S3Call call, Rows view, Map<String, String> tags) {
    S3Action action = call.key().isEmpty() ? S3Action.LIST_BUCKET : S3Action.GET_OBJECT;
    AccessRequest read =
        AccessRequest.of(action, call.bucket(), call.key())
            .withTags(AccessRequest.EXISTING_TAG, tags);
    if (!call.backend().authorizer().isPublic(read, view)) {
      throw notImplemented(
          "The ACL public-read is accepted only where the bucket policy allows "
              + action.policyName()
              + " to everyone. Add such a statement to the policy, or send the ACL private or none");
    }
  }

  private static S3Exception notImplemented(String message) {
    return S3Error.NOT_IMPLEMENTED.exception(message).with("Header", HEADER);
  }
}
