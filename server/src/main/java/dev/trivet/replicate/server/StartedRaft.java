package dev.trivet.replicate.server;

import dev.trivet.peer.PeerNetwork;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.apply.AppliedIndex;
import dev.trivet.replicate.apply.HashHistory;
import dev.trivet.replicate.apply.ReplicatedState;
import dev.trivet.replicate.ratis.HardStateFile;
import dev.trivet.replicate.ratis.MembersFile;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.ratis.RaftSettings;
import dev.trivet.replicate.ratis.RaftThreads;
import dev.trivet.replicate.ratis.TornTail;
import dev.trivet.replicate.ratis.TrivetRpcType;
import dev.trivet.replicate.snapshot.LogRetention;
import dev.trivet.replicate.snapshot.SnapshotSizeTrigger;
import dev.trivet.replicate.transport.Appenders;
import dev.trivet.replicate.transport.LeaderFailureDetector;
import dev.trivet.replicate.transport.RaftTransport;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.storage.RaftStorage;

/** A running Ratis server, and the components that must exist before it starts. */
record StartedRaft(
    RaftServer server,
    RaftServer.Division division,
    ReplicatedState replicated,
    AppliedIndex applied,
    HashHistory hashes,
    Appenders appenders,
    LeaderFailureDetector leaderFailureDetector) {

  /** Checks and repairs the Raft files, then starts Ratis on them. */
  static StartedRaft start(
      ReplicaConfig config,
      StateMachine state,
      PeerNetwork peers,
      ReplicaObservers observers,
      ReplicaTimings replicaTimings)
      throws IOException {
    HardStateFile.check(config.dataDirectory());
    TornTail.cut(config.dataDirectory(), state.store().applied().index());
    for (Path log : RaftFiles.logs(config.dataDirectory())) {
      MembersFile.finishInstallation(log);
    }
    AppliedIndex applied = new AppliedIndex();
    HashHistory hashes = new HashHistory(state.store());
    ReplicatedState replicated =
        new ReplicatedState(
            state,
            observers,
            hashes,
            applied,
            Directories::sync,
            new SnapshotSizeTrigger(replicaTimings.snapshotEveryBytes()),
            new LogRetention(replicaTimings.retainedLogBytes()));
    RaftGroup group = RaftPeers.group(config.clusterId(), config.voters());
    Parameters parameters = new Parameters();
    LeaderFailureDetector leaderFailureDetector = new LeaderFailureDetector(config.electionMin());
    Appenders appenders = new Appenders(peers, observers.applied(), leaderFailureDetector);
    var _ =
        parameters.put(
            TrivetRpcType.TRANSPORT,
            new RaftTransport(config, replicated, appenders, leaderFailureDetector),
            ServerFactory.class);
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(RaftPeers.id(config.self()))
            .setGroup(group)
            .setThreadGroup(new RaftThreads(config.self().name(), replicated::isClosing))
            .setProperties(RaftSettings.of(config, replicaTimings))
            .setParameters(parameters)
            .setStateMachine(replicated)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .build();
    RaftServer.Division division = server.getDivision(group.getGroupId());
    replicated.data().invariants().follow(division);
    try {
      server.start();
    } catch (CompletionException e) {
      throw TornTail.explain(e);
    }
    replicated.follow(division);
    return new StartedRaft(
        server, division, replicated, applied, hashes, appenders, leaderFailureDetector);
  }
}
