package org.apache.ratis.server.impl;

import dev.trivet.ratis.Replaces;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the vote of a node whose log is empty.
 *
 * <p>Ratis ignores it, in case the node has lost its disk. In Trivet such a node has another
 * identity. So it is an initial member that has received nothing yet, and the majority may need it.
 */
@NullMarked
final class EmptyVoter {
  private EmptyVoter() {}

  @Replaces("LeaderElection#nonEmptyLog")
  static boolean counts(RequestVoteReplyProto vote) {
    return true;
  }
}
