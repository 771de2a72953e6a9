package org.apache.ratis.server.impl;

import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import org.apache.ratis.server.leader.FollowerInfo;
import org.jspecify.annotations.NullMarked;

/**
 * Wakes the leader's commit thread only when a follower has an uncommitted entry. Ratis wakes it
 * for each copy of an entry, although only one of them completes the majority.
 *
 * <p>Ratis's own code still decides what is committed. No event is missed, because the log's thread
 * and an appender each raise their index before they read the other's.
 */
@NullMarked
final class UselessCommitEvents {
  private UselessCommitEvents() {}

  @ReplacesCall(
      in = "LeaderStateImpl#onFollowerSuccessAppendEntries",
      of = "submitUpdateCommitEvent")
  static void onAcknowledged(LeaderStateImpl leader, LeaderStateImpl same, FollowerInfo follower) {
    if (isAhead(follower, Leaders.server(leader))) {
      leader.submitUpdateCommitEvent();
    }
  }

  @Replaces("RaftServerImpl#submitUpdateCommitEvent")
  static void onSynced(RaftServerImpl server) {
    LeaderStateImpl leader = server.getRole().getLeaderState().orElse(null);
    if (leader != null
        && (server.getRaftConf().getCurrentPeers().size() == 1
            || leader.getLogAppenders().anyMatch(each -> isAhead(each.getFollower(), server)))) {
      leader.submitUpdateCommitEvent();
    }
  }

  private static boolean isAhead(FollowerInfo follower, RaftServerImpl server) {
    return follower.getMatchIndex() > server.getRaftLog().getLastCommittedIndex();
  }
}
