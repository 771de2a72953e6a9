package dev.trivet.replicate.ratis;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a voter that became a learner running. Ratis treats it as removed in two places: it shuts
 * down at its next election timeout, and if it missed the change and requests votes, the leader
 * tells it to shut down. Thread-safe.
 */
public final class DemotedVoters {
  private final RaftServer server;
  private @Nullable RaftConfiguration seen;
  private boolean isPaused;

  /** Orders the requests, which Ratis runs on a thread pool. */
  private CompletableFuture<?> lastRequest = CompletableFuture.completedFuture(null);

  public DemotedVoters(RaftServer server) {
    this.server = server;
  }

  /**
   * Pauses this node's elections while it is a learner. Call it whenever the configuration may have
   * changed. Does not block.
   */
  @SuppressWarnings(
      "ReferenceEquality") // A configuration is immutable, and this runs for every entry.
  public synchronized void follow(RaftServer.Division division) {
    RaftConfiguration configuration = division.getRaftConf();
    boolean hasFailed = lastRequest.isCompletedExceptionally();
    // In other states, Ratis starts no election and rejects the request.
    if ((configuration == seen && !hasFailed)
        || division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
      return;
    }
    seen = configuration;
    boolean isLearner = isLearner(configuration, server.getId());
    if (isLearner != isPaused || hasFailed) {
      isPaused = isLearner;
      RaftGroupId group = division.getMemberId().getGroupId();
      LeaderElectionManagementRequest request =
          isPaused
              ? LeaderElectionManagementRequest.newPause(
                  ClientId.emptyClientId(), server.getId(), group, 0)
              : LeaderElectionManagementRequest.newResume(
                  ClientId.emptyClientId(), server.getId(), group, 0);
      lastRequest =
          lastRequest.handle((_, _) -> request).thenCompose(server::leaderElectionManagementAsync);
    }
  }

  /** Removes the order to shut down from a response to a learner. */
  public static RequestVoteReplyProto withoutShutdown(
      RequestVoteReplyProto reply, RaftServer.Division division) {
    RaftPeerId candidate = RaftPeerId.valueOf(reply.getServerReply().getRequestorId());
    return isLearner(division.getRaftConf(), candidate)
        ? reply.toBuilder().setShouldShutdown(false).build()
        : reply;
  }

  private static boolean isLearner(RaftConfiguration configuration, RaftPeerId id) {
    return configuration.getCurrentPeers(RaftPeerRole.LISTENER).stream()
        .anyMatch(peer -> peer.getId().equals(id));
  }
}
