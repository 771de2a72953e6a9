package dev.trivet.node.bootstrap;

import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerTrust;
import dev.trivet.proto.peer.IntroduceResponse;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a node with an empty data directory bootstraps or joins a cluster. It polls the nodes of the
 * initial cluster until one of these holds:
 *
 * <ul>
 *   <li>One belongs to a cluster of which this incarnation is, or is becoming, a member. This node
 *       adopts that cluster.
 *   <li>One belongs to a cluster, and none knows this incarnation. This node waits to be added. A
 *       node that lost its disk therefore never votes under its old identity, and never creates a
 *       second cluster.
 *   <li>All have responded and none belongs to a cluster. The node whose name sorts first generates
 *       the cluster id and persists it; the others adopt it by the first rule.
 * </ul>
 *
 * <p>All initial members must respond before a cluster is created, so a cluster with a surviving
 * member is never created again. If the first node is lost before the others adopt its id, nothing
 * can have been acknowledged yet.
 */
public final class Bootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
  private static final long ROUND_MILLIS = 250;

  private final IdentityFile file;
  private final PeerTrust trust;
  private final List<InitialMember> initial;
  private final RandomGenerator random;
  private volatile Identity identity;
  private volatile String waitsFor = "begins";

  /**
   * @param trust the credentials that the cluster's nodes require of each other
   * @param identity the identity of a node that is not a member
   * @param initial the initial members
   * @param random generates the cluster id
   */
  public Bootstrap(
      PeerTrust trust,
      IdentityFile file,
      Identity identity,
      List<InitialMember> initial,
      RandomGenerator random) {
    this.trust = trust;
    this.file = file;
    this.identity = identity;
    this.initial = List.copyOf(initial);
    this.random = random;
    if (initial.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a node with an empty data directory needs --initial-cluster: the initial"
              + " members, or members of the cluster to join");
    }
  }

  /** The identity as it is on disk now. */
  public Identity identity() {
    return identity;
  }

  /** A human-readable description of what the node is waiting for. */
  public String waitsFor() {
    return waitsFor;
  }

  /**
   * Blocks until the node belongs to a cluster; the identity is durable then.
   *
   * @throws IOException when the identity cannot be written
   */
  public Identity await() throws IOException, InterruptedException {
    Member self = identity.self();
    List<InitialMember> others =
        initial.stream()
            .filter(initialMember -> !initialMember.name().equals(self.name()))
            .toList();
    try (Discovery discovery = new Discovery(trust, self)) {
      while (true) {
        Map<InitialMember, IntroduceResponse> responses = discovery.ask(others);
        Identity found = decide(responses, others.size(), discovery.rejection());
        if (found != null) {
          file.write(found);
          identity = found;
          LOG.info("{} belongs to cluster {}", found.self().name(), found.clusterId());
          return found;
        }
        Thread.sleep(ROUND_MILLIS);
      }
    }
  }

  private @Nullable Identity decide(
      Map<InitialMember, IntroduceResponse> responses, int needed, String rejection) {
    Member self = identity.self();
    String cluster = "";
    for (IntroduceResponse response : responses.values()) {
      if (!ServedLevel.isReachedBy(response.getMaxFeatureLevel())) {
        say(
            "is waiting until %s runs version 0.6.0 or later"
                .formatted(response.getSelf().getName()));
        return null;
      }
      if (response.getClusterId().isEmpty()) {
        continue;
      }
      List<Member> founders = MemberMessages.readAll(response.getFoundersList());
      if (founders.contains(self)) {
        return new Identity(
            self, response.getClusterId(), founders, false, response.getInitialFeatureLevel());
      }
      if (MemberMessages.readAll(response.getMembersList()).contains(self)
          || MemberMessages.readAll(response.getAdmittingList()).contains(self)) {
        return new Identity(
            self, response.getClusterId(), List.of(), false, response.getInitialFeatureLevel());
      }
      cluster = response.getClusterId();
    }
    if (!cluster.isEmpty()) {
      say(
          "is waiting to join cluster %s; add it with 'trivet cluster add %s'"
              .formatted(cluster, self.name()));
      return null;
    }
    InitialMember own = ownFounder();
    if (own == null) {
      say("is not an initial member, and is waiting for a cluster to join");
      return null;
    }
    if (responses.size() < needed) {
      say(
          "is waiting for the other initial members: %d of %d respond%s"
              .formatted(
                  responses.size(), needed, rejection.isEmpty() ? "" : ", and " + rejection));
      return null;
    }
    String first =
        initial.stream().map(InitialMember::name).min(Comparator.naturalOrder()).orElseThrow();
    if (!first.equals(self.name())) {
      say("is waiting for " + first + " to bootstrap the cluster");
      return null;
    }
    List<Member> founders = new ArrayList<>();
    for (InitialMember initialMember : initial) {
      IntroduceResponse response = responses.get(initialMember);
      Member member = response == null ? self : MemberMessages.read(response.getSelf());
      if (!member.equals(initialMember.as(member.incarnation()))) {
        say("found " + member + " but --initial-cluster has " + initialMember);
        return null;
      }
      founders.add(member);
    }
    int level =
        responses.values().stream()
            .mapToInt(IntroduceResponse::getMaxFeatureLevel)
            .reduce(FeatureLevel.HIGHEST, Math::min);
    return new Identity(self, "%016x".formatted(random.nextLong() | 1), founders, false, level);
  }

  private @Nullable InitialMember ownFounder() {
    for (InitialMember initialMember : initial) {
      if (initialMember.as(identity.self().incarnation()).equals(identity.self())) {
        return initialMember;
      }
    }
    return null;
  }

  private void say(String text) {
    if (!text.equals(waitsFor)) {
      waitsFor = text;
      LOG.info("{} {}", identity.self().name(), text);
    }
  }
}
