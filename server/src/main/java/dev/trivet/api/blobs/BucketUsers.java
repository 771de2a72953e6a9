package dev.trivet.api.blobs;

import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.KeyScope;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.BucketUser;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.state.auth.BucketAccess;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Lists who can reach a bucket: users by their own rights, the policy's principals, and the keys of
 * both.
 */
final class BucketUsers {
  private static final String FULL = "full";
  private static final String WRITE = "read-write";
  private static final String READ = "read";
  private static final String BY_POLICY = "by policy";

  private BucketUsers() {}

  static List<BucketUser> of(ObjectStore objects, Rows rows, BucketRecord bucket) {
    List<BucketUser> found = new ArrayList<>();
    boolean hasUsers = Counter.AUTH_ENABLED.in(rows) != 0;
    if (!hasUsers) {
      found.add(entry("anyone", FULL, "authentication is off"));
    }
    for (String user : hasUsers ? AuthQueries.users(rows) : List.<String>of()) {
      BucketAccess access = objects.access(rows, Requester.user(user));
      if (access.mayRead(bucket)) {
        found.add(
            entry(
                "user " + user,
                level(access, bucket, KeyScope.FULL),
                access.reasonFor(bucket, access.mayWrite(bucket))));
      }
    }
    Set<String> grantees = grantees(objects, rows, bucket);
    for (String user : grantees) {
      found.add(
          entry(user.equals("*") ? "anyone" : "user " + user, BY_POLICY, "the bucket's policy"));
    }
    long now = objects.now(rows);
    for (AccessKeyRecord key : AccessKeyTable.all(rows)) {
      String user = key.getSettings().getUser();
      KeyScope scope = KeyScope.of(key);
      BucketAccess access = objects.access(rows, Requester.user(user));
      if (scope.coversBucket(bucket.getName())
          && AccessKeyTable.obstacle(rows, key, now) == null
          && (access.mayRead(bucket) || grantees.contains(user))) {
        found.add(entry("key " + key.getId(), level(access, bucket, scope), "of user " + user));
      }
    }
    return found;
  }

  private static Set<String> grantees(ObjectStore objects, Rows rows, BucketRecord bucket) {
    try {
      BucketPolicy policy = objects.policies().of(rows, bucket.getName());
      return policy == null ? Set.of() : policy.grantees();
    } catch (MalformedPolicyException _) {
      return Set.of(); // Such a policy denies everything.
    }
  }

  private static String level(BucketAccess access, BucketRecord bucket, KeyScope scope) {
    if (!access.mayRead(bucket)) {
      return BY_POLICY;
    }
    if (scope.isReadOnly() || !access.mayWrite(bucket)) {
      return READ;
    }
    return access.mayAdminister(bucket) && scope.bucket().isEmpty() ? FULL : WRITE;
  }

  private static BucketUser entry(String who, String access, String reason) {
    return BucketUser.newBuilder().setWho(who).setAccess(access).setReason(reason).build();
  }
}
