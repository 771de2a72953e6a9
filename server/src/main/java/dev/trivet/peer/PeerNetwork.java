package dev.trivet.peer;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.frames.PeerConnections;
import io.grpc.Channel;
import java.util.List;

/** Channels to the other members. A second implementation is the simulated network of the tests. */
public interface PeerNetwork {
  /** This node. */
  Member self();

  /** Whether this node is a voter in the current configuration. */
  default boolean isSelfVoter() {
    return self().role() == Member.Role.VOTER;
  }

  /** False while a new node still applies the log from before it was added. */
  default boolean isSelfMember() {
    return true;
  }

  /** All other members of the current configuration, including learners. */
  List<Member> others();

  /**
   * A channel to another member, with the handshake's metadata and keepalive; calls on it still
   * need a deadline.
   */
  Channel channel(Member member);

  /**
   * The framed connections to another member.
   *
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if the member is known to be down
   */
  default PeerConnections frames(Member member) {
    throw ErrorCode.UNIMPLEMENTED.exception("this network has no framed connections");
  }
}
