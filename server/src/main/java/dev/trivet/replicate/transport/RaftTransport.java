package dev.trivet.replicate.transport;

import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.apply.ReplicatedState;
import dev.trivet.replicate.log.RaftInvariants;
import dev.trivet.replicate.ratis.TrivetRpcType;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Ratis's RPC factory: creates the {@link RaftPort}, and a {@link StreamingAppender} for each
 * follower. Every incoming request passes {@link RaftRpcGuard}.
 */
public final class RaftTransport implements ServerFactory {
  private final ReplicaConfig config;
  private final ReplicatedState replicated;
  private final Appenders appenders;
  private final LeaderFailureDetector leaderFailureDetector;

  public RaftTransport(
      ReplicaConfig config,
      ReplicatedState replicated,
      Appenders appenders,
      LeaderFailureDetector leaderFailureDetector) {
    this.config = config;
    this.replicated = replicated;
    this.appenders = appenders;
    this.leaderFailureDetector = leaderFailureDetector;
  }

  @Override
  public RpcType getRpcType() {
    return new TrivetRpcType();
  }

  @Override
  public RaftServerRpc newRaftServerRpc(RaftServer server) {
    RaftInvariants invariants = replicated.data().invariants();
    RaftRpcGuard guard = new RaftRpcGuard(server, invariants, replicated.snapshots());
    appenders.receiveBy(guard);
    return new RaftPort(config, new RaftService(guard, leaderFailureDetector), invariants);
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    return appenders.make(division, leader, follower);
  }
}
