package dev.trivet.api.s3.policy;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** A parsed bucket policy. */
public final class BucketPolicy {
  /** The largest policy, as in Amazon S3. */
  public static final int MAX_BYTES = 20 << 10;

  /** What a policy says about a request. A Deny overrides any Allow. */
  public enum Decision {
    ALLOW,
    DENY,
    /** No statement applies. */
    NONE
  }

  private final List<Statement> statements;

  private BucketPolicy(List<Statement> statements) {
    this.statements = statements;
  }

  /**
   * Parses the policy of a bucket.
   *
   * @throws MalformedPolicyException if the policy is invalid, names another bucket, or uses an
   *     element, action, operator or condition key that is not supported
   */
  public static BucketPolicy parse(String json, String bucket) {
    return new BucketPolicy(new PolicyParser(bucket).parse(json));
  }

  /** The same for a new policy as it was sent. A name with replaced bytes would match no key. */
  public static BucketPolicy parse(ByteString json, String bucket) {
    if (!json.isValidUtf8()) {
      throw new MalformedPolicyException("The policy is not UTF-8 text; save it in that encoding");
    }
    return parse(json.toStringUtf8(), bucket);
  }

  /**
   * Evaluates all statements.
   *
   * @param user empty for an anonymous caller
   */
  public Decision evaluate(String user, AccessRequest request) {
    Decision decision = Decision.NONE;
    for (Statement statement : statements) {
      if (statement.appliesTo(user, request)) {
        if (statement.isDeny()) {
          return Decision.DENY;
        }
        decision = Decision.ALLOW;
      }
    }
    return decision;
  }

  /** Whether the decision on an action may depend on the tags that the object has. */
  public boolean dependsOnExistingTags(S3Action action) {
    return statements.stream()
        .filter(each -> each.actions().contains(action))
        .anyMatch(each -> each.conditions().stream().anyMatch(Condition::isOnExistingTag));
  }

  /** The users whom a statement allows something, sorted; {@code *} stands for all callers. */
  public Set<String> grantees() {
    Set<String> users = new TreeSet<>();
    for (Statement statement : statements) {
      if (!statement.isDeny()) {
        users.addAll(statement.isForEveryone() ? Set.of("*") : statement.users());
      }
    }
    return users;
  }

  /** Whether a statement allows something to anonymous callers outside of fixed networks. */
  public boolean isPublic() {
    return statements.stream()
        .filter(each -> !each.isDeny() && each.isForEveryone())
        .anyMatch(each -> each.conditions().stream().noneMatch(Condition::excludesThePublic));
  }
}
