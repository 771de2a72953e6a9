package dev.trivet.state.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.PolicyGrant;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Principal;
import dev.trivet.store.Rows;
import java.util.List;

/**
 * What one request may do with buckets: what its user may do by {@link StorageAccess}, or anything
 * in a bucket whose current policy was found to allow this request. The caller may be anonymous.
 *
 * <p>The {@code require} methods throw {@code PERMISSION_DENIED}. Valid as long as the rows are.
 */
public final class BucketAccess {
  private final AccessRules rules;
  private final Principal caller;
  private final List<PolicyGrant> grants;
  private final StorageAccess own;

  public BucketAccess(AccessRules rules, Rows rows, Principal caller, List<PolicyGrant> grants) {
    this.rules = rules;
    this.caller = caller;
    this.grants = grants;
    this.own = new StorageAccess(rules, rows, caller);
  }

  /** The name to record as owner of what the caller creates; empty if there is none. */
  public String owner() {
    return own.owner();
  }

  public boolean mayRead(BucketRecord bucket) {
    return isGranted(bucket, false) || (isUser() && own.mayRead(bucket));
  }

  public boolean mayWrite(BucketRecord bucket) {
    return isGranted(bucket, false) || (isUser() && own.mayWrite(bucket));
  }

  /** Whether it may change the bucket's configuration, which a role's permission does not allow. */
  public boolean mayAdminister(BucketRecord bucket) {
    return isGranted(bucket, false) || isOwner(bucket);
  }

  public boolean mayBypassGovernance(BucketRecord bucket) {
    return isGranted(bucket, true) || isOwner(bucket);
  }

  public void requireRead(BucketRecord bucket) {
    require(mayRead(bucket), "read bucket " + bucket.getName());
  }

  public void requireWrite(BucketRecord bucket) {
    require(mayWrite(bucket), "change bucket " + bucket.getName());
  }

  public void requireAdminister(BucketRecord bucket) {
    require(mayAdminister(bucket), "configure bucket " + bucket.getName());
  }

  /** A legal hold would not protect a version from a writer who could lift it. */
  public void requireLiftHold(BucketRecord bucket) {
    require(mayAdminister(bucket), "lift a legal hold in bucket " + bucket.getName());
  }

  public void requireNewBucket() {
    requireUser("create a bucket");
    own.requireNewBucket();
  }

  /** Why the caller's own rights let it read or write a bucket, in a few words. */
  public String reasonFor(BucketRecord bucket, boolean isWrite) {
    return own.reasonFor(bucket, isWrite);
  }

  public void requireUser(String action) {
    require(isUser(), action);
  }

  public void requireRoot(String action) {
    require(rules.rejectRoot(caller) == null, action);
  }

  private boolean isUser() {
    return rules.rejectUser(caller) == null;
  }

  private boolean isOwner(BucketRecord bucket) {
    return isUser() && own.isUnrestrictedFor(bucket.getOwner());
  }

  private boolean isGranted(BucketRecord bucket, boolean needsBypass) {
    for (PolicyGrant grant : grants) {
      if (grant.getBucket().equals(bucket.getName())
          && grant.getPolicyVersion() == bucket.getPolicyVersion()
          && grant.getPolicyVersion() != 0
          && (grant.getMayBypassGovernance() || !needsBypass)) {
        return true;
      }
    }
    return false;
  }

  private void require(boolean isAllowed, String action) {
    if (isAllowed) {
      return;
    }
    if (rules.rejectUser(caller) == ErrorCode.NO_LEADER) {
      throw ErrorCode.NO_LEADER.exception();
    }
    String who =
        caller.getUser().isEmpty() ? "an anonymous caller" : "user '" + caller.getUser() + "'";
    throw ErrorCode.PERMISSION_DENIED.exception("permission denied: " + who + " may not " + action);
  }
}
