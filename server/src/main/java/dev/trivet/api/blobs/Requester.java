package dev.trivet.api.blobs;

import dev.trivet.proto.blobs.EvaluatedTags;
import dev.trivet.proto.blobs.PolicyGrant;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Principal;
import java.util.List;
import java.util.stream.Stream;

/**
 * An authenticated or anonymous caller of {@link ObjectStore}.
 *
 * @param principal the user; the default instance for an anonymous caller
 * @param grants the buckets whose policy allows this very request, whatever the user's own rights
 * @param evaluatedTags the tags on which a policy's decision depended
 */
public record Requester(
    Principal principal, List<PolicyGrant> grants, List<EvaluatedTags> evaluatedTags) {
  public Requester {
    grants = List.copyOf(grants);
    evaluatedTags = List.copyOf(evaluatedTags);
  }

  public Requester(Principal principal, List<PolicyGrant> grants) {
    this(principal, grants, List.of());
  }

  /** A user that was authenticated without a token; an empty name is anonymous. */
  public static Requester user(String name) {
    return new Requester(
        name.isEmpty()
            ? Principal.getDefaultInstance()
            : Principal.newBuilder().setUser(name).setAuthRevision(Long.MAX_VALUE).build(),
        List.of());
  }

  /** The same caller with the grants of another action of the same request. */
  public Requester with(Requester other) {
    return new Requester(
        principal, union(grants, other.grants), union(evaluatedTags, other.evaluatedTags));
  }

  /** The same caller, whose request is allowed only while an object has these tags. */
  public Requester dependingOn(EvaluatedTags tags) {
    return with(new Requester(principal, List.of(), List.of(tags)));
  }

  private static <T> List<T> union(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }

  /** The same caller, whose request the bucket's current policy allows. */
  public Requester allowedByPolicy(BucketRecord bucket, boolean mayBypassGovernance) {
    PolicyGrant grant =
        PolicyGrant.newBuilder()
            .setBucket(bucket.getName())
            .setPolicyVersion(bucket.getPolicyVersion())
            .setMayBypassGovernance(mayBypassGovernance)
            .build();
    return with(new Requester(principal, List.of(grant)));
  }
}
