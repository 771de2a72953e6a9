package dev.trivet.replicate.read;

import dev.trivet.peer.Member;
import dev.trivet.proto.peer.ObserveTermResponse;
import dev.trivet.replicate.ratis.RaftPeers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/** What a {@link ReadBarriers} round needs from the local Raft server and from the other voters. */
public interface VoterQuorum {
  /** The timeout and connection policy of a request to a voter. */
  enum Attempt {
    /**
     * Other voters can be asked instead: times out quickly, and fails at once without a connection.
     */
    FIRST(Duration.ofMillis(100)),
    /** The read fails without this response, so the request also waits for a connection. */
    LAST(Duration.ofSeconds(2));

    private final Duration timeout;

    Attempt(Duration timeout) {
      this.timeout = timeout;
    }

    /** The request's timeout. */
    public Duration timeout() {
      return timeout;
    }
  }

  RaftPeerId self();

  /** The newest term that this node knows. */
  long term();

  boolean isLeader();

  /** Whether this node leads and has committed an entry of its own term. */
  boolean isLeaderReady();

  long committedIndex();

  RaftConfiguration configuration();

  /** The newest term that another voter knows at some time after this call. */
  CompletableFuture<ObserveTermResponse> observeTerm(RaftPeer voter, Attempt attempt);

  /** Uses the local Ratis server, and reaches the other nodes through the peer port. */
  record OfRatis(RaftServer.Division division, PeerClient calls) implements VoterQuorum {
    @Override
    public RaftPeerId self() {
      return division.getId();
    }

    @Override
    public long term() {
      return division.getInfo().getCurrentTerm();
    }

    @Override
    public boolean isLeader() {
      return division.getInfo().isLeader();
    }

    @Override
    public boolean isLeaderReady() {
      return division.getInfo().isLeaderReady();
    }

    @Override
    public long committedIndex() {
      return division.getRaftLog().getLastCommittedIndex();
    }

    @Override
    public RaftConfiguration configuration() {
      return division.getRaftConf();
    }

    @Override
    public CompletableFuture<ObserveTermResponse> observeTerm(RaftPeer voter, Attempt attempt) {
      return calls.observeTerm(RaftPeers.member(voter, Member.Role.VOTER), attempt);
    }
  }
}
