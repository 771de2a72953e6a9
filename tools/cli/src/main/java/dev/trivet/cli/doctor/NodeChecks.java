package dev.trivet.cli.doctor;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Background;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Checks of each node, queried individually. */
public final class NodeChecks {
  /**
   * Nodes count time by the leader's clock, so a new leader with a skewed clock stretches leases.
   */
  private static final long GOOD_CLOCK_MILLIS = 500;

  private NodeChecks() {}

  /**
   * Queries all endpoints in parallel, so it takes as long as the slowest response.
   *
   * @param connect creates a client for one endpoint
   */
  public static List<Check> of(List<String> endpoints, Function<String, TrivetClient> connect) {
    List<Check> checks = new ArrayList<>();
    List<Check> ofClusters = new ArrayList<>();
    Set<String> clusters = new HashSet<>();
    Set<String> versions = new HashSet<>();
    Map<String, ClusterStatusResponse> bestViews = new LinkedHashMap<>();
    List<Background<Response>> responses =
        endpoints.stream().map(endpoint -> Background.start(() -> ask(endpoint, connect))).toList();
    for (int i = 0; i < responses.size(); i++) {
      Response response = responses.get(i).await();
      checks.addAll(response.checks);
      if (response.isGiven()) {
        if (clusters.add(response.status.getClusterId())) {
          try (TrivetClient client = connect.apply(endpoints.get(i))) {
            ofClusters.addAll(ClusterChecks.of(response.status, client));
          }
        }
        versions.add(response.status.getVersion());
        bestViews.merge(response.status.getClusterId(), response.status, VerdictChecks::betterView);
      }
    }

    bestViews.values().forEach(status -> checks.addAll(VerdictChecks.of(status)));
    checks.addAll(ofClusters);
    if (clusters.size() > 1) {
      checks.add(
          Check.fail(
              "cluster",
              "the endpoints belong to " + clusters.size() + " clusters: " + clusters,
              "list the endpoints of only one cluster"));
    }
    if (versions.size() > 1) {
      checks.add(
          Check.warn("versions", "the nodes run " + versions, "update the nodes one by one"));
    }
    return checks;
  }

  private static Response ask(String endpoint, Function<String, TrivetClient> connect) {
    String subject = "node " + endpoint;
    try (TrivetClient client = connect.apply(endpoint)) {
      client.cluster().status(); // The first call also connects: the second one is timed.
      long before = System.currentTimeMillis();
      ClusterStatusResponse status = client.cluster().status();
      long after = System.currentTimeMillis();
      return new Response(
          status, List.of(state(subject, status), clock(subject, status, before, after)));
    } catch (TrivetException e) {
      return new Response(
          ClusterStatusResponse.getDefaultInstance(),
          List.of(Check.fail(subject, String.valueOf(e.getMessage()), e.code().nextStep())));
    }
  }

  private static Check state(String subject, ClusterStatusResponse status) {
    String name = status.getAnsweringMember();
    String role =
        status.getMembersList().stream()
            .filter(member -> member.getName().equals(name))
            .map(member -> member.getIsLeader() ? "leader" : member.getRole())
            .findFirst()
            .orElse("not a member");
    long reachable = status.getMembersList().stream().filter(MemberStatus::getIsReachable).count();
    String found =
        "%s, version %s, %s; reaches %d of %d members"
            .formatted(name, status.getVersion(), role, reachable, status.getMembersCount());
    if (status.getLeader().isEmpty()) {
      return Check.fail(subject, found + "; has no leader", "start a majority of the nodes");
    }
    return reachable < status.getMembersCount()
        ? Check.warn(subject, found, "see 'trivet cluster status'")
        : Check.ok(subject, found);
  }

  private static Check clock(
      String subject, ClusterStatusResponse status, long before, long after) {
    String clock = subject + " clock";

    long middle = before + (after - before) / 2;
    long difference = status.getClockMillis() - middle;
    String found =
        "%+d ms from this machine (within %d ms); up to %d ms is good"
            .formatted(difference, (after - before) / 2 + 1, GOOD_CLOCK_MILLIS);
    return Math.abs(difference) > GOOD_CLOCK_MILLIS
        ? Check.warn(clock, found, "run a time service, such as chrony, on both machines")
        : Check.ok(clock, found);
  }

  /** A node's status, or the default instance if it did not respond, and the resulting checks. */
  private record Response(ClusterStatusResponse status, List<Check> checks) {
    boolean isGiven() {
      return !status.getAnsweringMember().isEmpty();
    }
  }
}
