package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;

/**
 * Makes every node that does not lead a follower, whose configurations alone decide whether it may
 * start an election.
 *
 * <p>Ratis fixes a role at startup. A node that is then no voter, or a voter in only one half of a
 * joint configuration, neither votes nor starts an election until a leader contacts it, although
 * there may be no leader without it. The promotion of a learner can deadlock with its timer. And a
 * voter that became a learner shuts down.
 */
@NullMarked
final class VoterRole {
  private VoterRole() {}

  @ReplacesCall(in = "RaftServerImpl#start", of = "containsInBothConfs")
  static boolean startsAsFollower(RaftConfigurationImpl configuration, RaftPeerId self) {
    return true;
  }

  @Replaces("FollowerState#roleChangeChecking")
  static boolean isElectionDue(FollowerState timer, TimeDuration timeout) {
    return hasTimedOut(timer, timeout) && mayStartElection(server(timer));
  }

  @Replaces("RaftServerImpl#changeToCandidate")
  static void startElectionIfVoter(RaftServerImpl server, boolean skipsPreVote) {
    if (mayStartElection(server)) {
      startElection(server, skipsPreVote);
    }
  }

  /** The node finds out by itself that it was removed. */
  @Replaces("RaftServerImpl#shouldSendShutdown")
  static boolean shutsDown(RaftServerImpl server, RaftPeerId candidate, TermIndex lastEntry) {
    return false;
  }

  /** A voter may until the loss of its vote is known to be committed: see {@link OutgoingVoter}. */
  private static boolean mayStartElection(RaftServerImpl server) {
    ServerState state = server.getState();
    long committed = Math.max(state.getLog().getLastCommittedIndex(), state.getLastAppliedIndex());
    return Configurations.from(state, committed).stream()
        .anyMatch(
            each -> each.containsInConf(server.getId()) || each.containsInOldConf(server.getId()));
  }

  @Accesses("FollowerState#roleChangeChecking")
  private static native boolean hasTimedOut(FollowerState timer, TimeDuration timeout);

  @Accesses("FollowerState#server")
  private static native RaftServerImpl server(FollowerState timer);

  @Accesses("RaftServerImpl#changeToCandidate")
  private static native void startElection(RaftServerImpl server, boolean skipsPreVote);
}
