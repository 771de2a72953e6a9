package dev.trivet.client;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import java.util.ArrayList;
import java.util.List;

/** Decides whether a cluster is healthy, that is, whether it could lose a node right now. */
public final class ClusterHealth {
  private ClusterHealth() {}

  /**
   * Returns what keeps a cluster from being healthy. The list is empty if there is a leader, and
   * every member is reachable, has applied {@code sinceIndex} and has all its extents. Moves
   * between healthy members are no problem, and neither is a member whose copies and vote others
   * have taken over.
   *
   * @param sinceIndex an earlier commit index; under load, members always lag behind the latest one
   */
  public static List<String> problems(ClusterStatusResponse status, long sinceIndex) {
    List<String> problems = new ArrayList<>();
    if (status.getLeader().isEmpty()) {
      problems.add("no leader is known");
    }
    if (status.getMembersCount() == 0) {
      problems.add(status.getAnsweringMember() + " reports no members");
    }
    for (MemberStatus member : status.getMembersList()) {
      if (member.getRole().equals("WAITING") || member.getRole().equals("EXPECTED")) {
        continue; // Waiting to join, or added but not started: not part of any quorum.
      }
      if (!member.getIsReachable()) {
        if (!isReplaced(member, status.getLayout())) {
          problems.add(member.getName() + " is not reachable");
        }
      } else if (member.getAppliedIndex() < sinceIndex) {
        problems.add(
            member.getName() + " has applied " + member.getAppliedIndex() + " of " + sinceIndex);
      } else if (member.getMissingExtents() > 0) {
        String lost =
            member.getLostExtents() == 0 ? "" : ", of which no node has " + member.getLostExtents();
        problems.add(
            member.getName() + " is missing " + member.getMissingExtents() + " extents" + lost);
      }
    }
    for (MemberShare share : status.getLayout().getMembersList()) {
      if (share.getMember().getIsAway() && share.getPartitions() > 0) {
        problems.add("the copies of " + share.getMember().getName() + " are not rebuilt yet");
      }
    }
    return problems;
  }

  private static boolean isReplaced(MemberStatus member, LayoutStatus layout) {
    return member.getRole().equals("LEARNER")
        && layout.getMembersList().stream()
            .filter(share -> share.getMember().getName().equals(member.getName()))
            .anyMatch(share ->
                share.getIsDrained()
                    || (share.getMember().getIsAway() && share.getPartitions() == 0));
  }
}
