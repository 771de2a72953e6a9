package dev.trivet.replicate.ratis;

import static dev.trivet.replicate.server.Cluster.PATIENCE;
import static dev.trivet.replicate.server.Cluster.command;
import static dev.trivet.replicate.server.Cluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc.PeersImplBase;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.LeaderMessages;
import dev.trivet.replicate.server.Node;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class LearnerTimerTest {
  @TempDir Path folder;

  /** The leader is stopped and the test acts as it, so that no other message interferes. */
  @Test
  void aLearnerWhoseTimerWakesWhileItIsMadeAVoterContinues() throws Exception {
    try (Cluster cluster = Cluster.of(1, folder, Cluster.PACE)) {
      Node leader = cluster.leader();
      Node joiner = cluster.newcomer("n9", leader);
      get(leader.replica.add("n9"));
      cluster.awaitApplied(get(leader.replica.propose(command(1))).index());
      cluster.stop(joiner);
      // A learner has a timer if its stored configuration lists it as a learner at startup.
      Node learner = cluster.start(joiner.self);
      cluster.awaitApplied(get(leader.replica.propose(command(2))).index());
      cluster.stop(leader);
      RaftServer.Division division = learner.division();
      AppendFrame membersWithIt = LeaderMessages.frame(promotion(division, leader, learner));
      Inbox<AppendFrame> answers = new Inbox<>();
      StreamObserver<AppendFrame> stream =
          ((PeersImplBase) learner.replica.peerService()).append(answers);

      synchronized (division) { // Ratis's own lock
        stream.onNext(membersWithIt);
        await().atMost(PATIENCE).until(LearnerTimerTest::isAppendBlocked);
        await().atMost(PATIENCE).until(LearnerTimerTest::isTimerBlocked);
      }

      assertThat(answers.awaitCount(1)).hasSize(1);
      assertThat(division.getInfo().getCurrentRole()).isEqualTo(RaftPeerRole.FOLLOWER);
    }
  }

  private static boolean isAppendBlocked() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("raft-follower-"))
        .anyMatch(thread -> thread.getState() == Thread.State.BLOCKED);
  }

  private static boolean isTimerBlocked() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("n9"))
        .filter(thread -> thread.getName().endsWith("-FollowerState"))
        .anyMatch(thread -> thread.getState() == Thread.State.BLOCKED);
  }

  /** What the leader sends when all members that it has are voters from now on. */
  private static AppendEntriesRequestProto promotion(
      RaftServer.Division division, Node leader, Node learner) {
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    for (RaftPeerRole role : new RaftPeerRole[] {RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER}) {
      for (RaftPeer member : division.getRaftConf().getAllPeers(role)) {
        members.addPeers(
            member.getRaftPeerProto().toBuilder().setStartupRole(RaftPeerRole.FOLLOWER));
      }
    }
    return LeaderMessages.from(leader.self, learner.self, last.getTerm())
        .setPreviousLog(last.toProto())
        .addEntries(
            LogEntryProto.newBuilder()
                .setTerm(last.getTerm())
                .setIndex(last.getIndex() + 1)
                .setConfigurationEntry(members))
        .build();
  }
}
