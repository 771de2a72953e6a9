package dev.trivet.replicate.transport;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.snapshot.SnapshotResponses;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;

/**
 * This node's {@link StreamingAppender}s, and the service that receives other leaders' entries.
 * Thread-safe.
 */
public final class Appenders implements AutoCloseable {
  private final PeerNetwork peers;
  private final List<AppliedListener> listeners;
  private final LeaderFailureDetector leaderFailureDetector;
  private final Set<StreamingAppender> running = ConcurrentHashMap.newKeySet();
  private final ExecutorService blockingCalls =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().name("raft-follower-", 0).daemon().factory());
  private volatile @Nullable RaftRpcGuard guarded;

  /**
   * @param listeners report whether this node has waiters, which the leader needs to know
   * @param leaderFailureDetector notified of the leader's streams to this node
   */
  public Appenders(
      PeerNetwork peers,
      List<AppliedListener> listeners,
      LeaderFailureDetector leaderFailureDetector) {
    this.peers = peers;
    this.listeners = listeners;
    this.leaderFailureDetector = leaderFailureDetector;
  }

  /** Sets the server for incoming requests. Called once, before any arrives. */
  void receiveBy(RaftRpcGuard server) {
    guarded = server;
  }

  LogAppender make(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    return new StreamingAppender(
        this,
        () -> peers.channel(RaftPeers.member(follower.getPeer(), Member.Role.VOTER)),
        division,
        leader,
        follower);
  }

  void began(StreamingAppender appender) {
    running.add(appender);
  }

  void ended(StreamingAppender appender) {
    running.remove(appender);
  }

  /** Sends the commit index now to the followers that lack it, because a read is waiting for it. */
  public void sendCommitIndex() {
    running.forEach(StreamingAppender::sendCommitIndex);
  }

  /** Followers that have written the log up to this index, learners too. */
  public Set<RaftPeerId> haveAllTo(long index) {
    return running.stream()
        .map(StreamingAppender::getFollower)
        .filter(follower -> follower.getMatchIndex() >= index)
        .map(FollowerInfo::getId)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Receives a leader's stream of entries. */
  public StreamObserver<AppendFrame> takeEntries(StreamObserver<AppendFrame> responses) {
    LeaderFailureDetector.Line line = leaderFailureDetector.line();
    return new AppendResponses(
        new LocalFollower(), blockingCalls, this::isAwaited, line::heard, line::ended, responses);
  }

  private final class LocalFollower implements AppendResponses.Follower {

    @Override
    public CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
        throws IOException {
      return guarded().append(request);
    }

    @Override
    public long term() throws IOException {
      return guarded().term();
    }
  }

  private boolean isAwaited() {
    for (AppliedListener listener : listeners) {
      if (listener.isAwaited()) {
        return true;
      }
    }
    return false;
  }

  /** Receives a leader's snapshot. */
  public StreamObserver<AppendFrame> takeSnapshot(StreamObserver<AppendFrame> responses) {
    return new SnapshotResponses(
        request -> guarded().installSnapshot(request), responses, blockingCalls);
  }

  private RaftRpcGuard guarded() throws IOException {
    RaftRpcGuard server = guarded;
    if (server == null) {
      throw new IOException("Raft does not run yet");
    }
    return server;
  }

  @Override
  public void close() {
    blockingCalls.shutdown();
  }
}
