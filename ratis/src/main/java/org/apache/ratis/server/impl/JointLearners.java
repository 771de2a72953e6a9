package org.apache.ratis.server.impl;

import dev.trivet.ratis.ReplacesCall;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.NullMarked;

/**
 * Gives a new leader one appender for each other member.
 *
 * <p>During a promotion or a demotion, a member is both a voter and a learner. Ratis fails on its
 * second appender after it has changed the role, so the node counts as the leader and sends
 * nothing.
 */
@NullMarked
final class JointLearners {
  private JointLearners() {}

  @ReplacesCall(in = "LeaderStateImpl#<init>", of = "getAllPeers")
  static List<RaftPeer> otherLearners(
      RaftConfigurationImpl configuration,
      RaftPeerRole role,
      LeaderStateImpl leader,
      RaftServerImpl server) {
    return configuration.getAllPeers(role).stream()
        .filter(learner -> !learner.getId().equals(server.getId()))
        .filter(learner -> configuration.getPeer(learner.getId(), RaftPeerRole.FOLLOWER) == null)
        .toList();
  }
}
