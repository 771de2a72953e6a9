package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.NullMarked;

/**
 * Judges a candidate by its term and its log alone, as section 4.1 of the Raft dissertation
 * requires.
 *
 * <p>Ratis rejects a candidate that is no voter in this node's configuration, and does not vote if
 * this node is none. But this node may be the one that is behind, and then a majority of the voters
 * elects no leader. Trivet gives its members no priorities, which is all that Ratis reads here.
 */
@NullMarked
final class UnknownCandidate {
  private UnknownCandidate() {}

  @Replaces("VoteContext#checkConf")
  static RaftPeer anyCandidate(VoteContext vote) {
    return RaftPeer.newBuilder().setId(candidate(vote)).build();
  }

  @ReplacesCall(in = "VoteContext#decideVote", of = "getPeer")
  static RaftPeer anyVoter(
      RaftConfigurationImpl configuration, RaftPeerId self, RaftPeerRole[] roles) {
    return RaftPeer.newBuilder().setId(self).build();
  }

  @Accesses("VoteContext#candidateId")
  private static native RaftPeerId candidate(VoteContext vote);
}
