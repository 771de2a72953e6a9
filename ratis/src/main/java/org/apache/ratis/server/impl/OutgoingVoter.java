package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.leader.LeaderState;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a node lead until the change that takes its vote is committed, as section 4.2.2 of the Raft
 * dissertation requires. Its own vote counts only where it is a voter.
 *
 * <p>Ratis shuts such a candidate down. But it may be the only one that has the change, and then it
 * rejects the others for their shorter logs, so that there is no leader.
 */
@NullMarked
final class OutgoingVoter {
  private OutgoingVoter() {}

  @ReplacesCall(in = "LeaderElection#submitRequestAndWaitResult", of = "containsInConf")
  static boolean requestsVotes(
      RaftConfigurationImpl configuration, RaftPeerId self, RaftPeerRole[] roles) {
    return true;
  }

  /** Ratis would let a candidate win without a vote if there is one voter, even another one. */
  @Replaces("RaftConfigurationImpl#isSingleMode")
  static boolean winsAlone(RaftConfigurationImpl configuration, RaftPeerId self) {
    return false;
  }

  /** Ratis ends a leader that was removed, but not one that became a learner. */
  @Replaces("LeaderStateImpl#checkAndUpdateConfiguration")
  static void stepDownAsLearner(LeaderStateImpl leader) {
    onCommitted(leader);
    RaftServerImpl server = Leaders.server(leader);
    if (server.getState().isConfCommitted()
        && server.getRaftConf().containsInConf(server.getId(), RaftPeerRole.LISTENER)) {
      leader.submitStepDownEvent(LeaderState.StepDownReason.FORCE);
    }
  }

  @Accesses("LeaderStateImpl#checkAndUpdateConfiguration")
  private static native void onCommitted(LeaderStateImpl leader);
}
