package dev.trivet.installer.deployment;

import dev.trivet.client.ClusterHealth;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Decides from the cluster's status whether it can spare a node. */
public final class Members {
  private Members() {}

  /** The member of a node, or else the node that waits to join under its name. */
  public static Optional<MemberStatus> find(ClusterStatusResponse status, int number) {
    return named(status, number)
        .min(Comparator.comparing(member -> member.getRole().equals("WAITING")));
  }

  /** Those of the nodes that are members. After a recovery, only the survivor is one. */
  static List<Integer> among(ClusterStatusResponse status, List<Integer> numbers) {
    return numbers.stream()
        .filter(
            number -> named(status, number).anyMatch(member -> !member.getRole().equals("WAITING")))
        .toList();
  }

  public static boolean isWaiting(ClusterStatusResponse status, int number) {
    return named(status, number).anyMatch(member -> member.getRole().equals("WAITING"));
  }

  private static Stream<MemberStatus> named(ClusterStatusResponse status, int number) {
    return status.getMembersList().stream()
        .filter(member -> member.getName().equals(Deployment.memberName(number)));
  }

  /**
   * Returns what keeps these nodes from carrying the cluster alone: each must be a reachable voter
   * that has applied the index and holds its extents. With a layout, the leader decides who votes,
   * so a learner counts too.
   */
  public static List<String> problems(
      ClusterStatusResponse status, Collection<Integer> numbers, long index) {
    List<String> problems = new ArrayList<>();
    ClusterStatusResponse.Builder selected = status.toBuilder().clearMembers();
    if (status.hasLayout()) {
      List<String> names = numbers.stream().map(Deployment::memberName).toList();
      selected
          .getLayoutBuilder()
          .clearMembers()
          .addAllMembers(
              status.getLayout().getMembersList().stream()
                  .filter(share -> names.contains(share.getMember().getName()))
                  .toList());
    }
    Set<String> roles = status.hasLayout() ? Set.of("VOTER", "LEARNER") : Set.of("VOTER");
    for (int number : numbers) {
      Optional<MemberStatus> member = find(status, number);
      member.ifPresent(selected::addMembers);
      if (member.filter(found -> roles.contains(found.getRole())).isEmpty()) {
        problems.add(
            Deployment.memberName(number)
                + (status.hasLayout() ? " is not a member" : " is not a voter"));
      } else if (isWaiting(status, number)) {
        problems.add(Deployment.memberName(number) + " has lost its data and is waiting to join");
      }
    }
    problems.addAll(ClusterHealth.problems(selected.build(), index));
    return problems;
  }
}
