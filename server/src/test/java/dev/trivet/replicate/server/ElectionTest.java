package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.PlayedPeers.NO_ELECTION;
import static dev.trivet.replicate.server.PlayedPeers.at;
import static dev.trivet.replicate.server.PlayedPeers.entry;
import static dev.trivet.replicate.server.PlayedPeers.members;
import static dev.trivet.replicate.server.PlayedPeers.peers;
import static dev.trivet.replicate.server.PlayedPeers.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.peer.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Any majority of the voters elects a leader, whichever of them has missed a change of the members.
 */
@Tag("system")
final class ElectionTest {
  private static final Duration ELECTION_MAX = Duration.ofMillis(900);

  @TempDir Path directory;

  @Test
  void twoOfThreeVotersElectALeaderAfterAVoteHasMovedWhileOneWasDown() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PACE)) {
      Node leader = cluster.leader();
      List<Node> followers = cluster.nodes.stream().filter(node -> node != leader).toList();
      cluster.awaitApplied(Cluster.get(leader.replica.propose(Cluster.command(0))).index());
      cluster.stop(followers.getFirst());
      var _ = addVoter(cluster, leader, "n3");
      Cluster.get(leader.replica.remove(followers.getLast().self.name()));
      cluster.stop(followers.getLast());
      cluster.awaitApplied(Cluster.get(leader.replica.propose(Cluster.command(1))).index());
      cluster.stop(leader);

      var _ = cluster.start(followers.getFirst().self);

      cluster.awaitApplied(
          Cluster.get(cluster.leader().replica.propose(Cluster.command(2))).index());
    }
  }

  @Test
  void aFormerLeaderWithAnUnconfirmedEntryLearnsOfTheNewVotersAndKeepsThemWhenItLeads()
      throws Exception {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PACE)) {
      Node former = cluster.leader();
      List<Node> others = cluster.nodes.stream().filter(node -> node != former).toList();
      long last = Cluster.get(former.replica.propose(Cluster.command(0))).index();
      cluster.awaitApplied(last);
      // It cannot step down meanwhile.
      synchronized (former.division()) {
        for (Node other : others) {
          cluster.stop(other);
        }
        RaftLog log = former.division().getRaftLog();
        var _ =
            Cluster.get(
                log.appendEntry(entry(log.getLastEntryTermIndex().getTerm(), log.getNextIndex())));
      }
      cluster.stop(former);
      for (Node other : others) {
        var _ = cluster.start(other.self);
      }
      Node successor = cluster.leader();
      Node added = addVoter(cluster, successor, "n3");
      var _ = addVoter(cluster, successor, "n4");

      Node returned = cluster.start(former.self);
      cluster.awaitApplied(Cluster.get(successor.replica.propose(Cluster.command(1))).index());
      assertThat(returned.replica.members()).hasSize(5);
      Cluster.get(successor.replica.transferLeadership(former.self.name()));
      cluster.awaitApplied(
          Cluster.get(cluster.leader().replica.propose(Cluster.command(2))).index());

      assertThat(added.replica.members()).hasSize(5);
      assertThat(cluster.nodes).allSatisfy(node -> assertThat(node.fatal).isEmpty());
    }
  }

  private static Node addVoter(Cluster cluster, Node leader, String name) throws Exception {
    Node node = cluster.newcomer(name, leader);
    Cluster.get(leader.replica.add(name));
    Cluster.get(leader.replica.promote(name));
    return node;
  }

  /** The other node has an empty log, and knows no members. */
  @Test
  void aLeaderIsElectedInTheMiddleOfAPromotion() throws Exception {
    try (PlayedPeers peers = new PlayedPeers(directory, ELECTION_MAX)) {
      List<Member> self = List.of(peers.node().self);
      Member promoted = peers.cluster.member("n3");
      var joint =
          RaftConfigurationProto.newBuilder()
              .addAllOldPeers(peers(self))
              .addAllOldListeners(peers(List.of(promoted)))
              .addAllPeers(peers(List.of(self.getFirst(), promoted)));
      var _ = peers.append(1, null, 0, voters(1, 0, peers.founders), members(1, 1, joint));

      var _ = peers.cluster.start(promoted);

      peers.cluster.awaitApplied(
          Cluster.get(peers.cluster.leader().replica.propose(Cluster.command(0))).index());
    }
  }

  @Test
  void aVoterThatAloneHasItsDemotionLeadsUntilThatIsCommitted() throws Exception {
    try (PlayedPeers peers = new PlayedPeers(directory, ELECTION_MAX)) {
      Member self = peers.node().self;
      Member remaining = peers.founders.get(1);
      var joint =
          RaftConfigurationProto.newBuilder()
              .addAllOldPeers(peers(List.of(self, remaining)))
              .addAllPeers(peers(List.of(remaining)))
              .addAllListeners(peers(List.of(self)));
      var _ = peers.append(1, null, 0, voters(1, 0, peers.founders), members(1, 1, joint));
      peers.restart();

      Node other = peers.cluster.start(remaining);

      await().until(() -> other.replica.leadership().isSelf());
      peers.cluster.awaitApplied(Cluster.get(other.replica.propose(Cluster.command(0))).index());
      assertThat(peers.node().fatal).isEmpty();
    }
  }

  @Test
  void aNodeWhoseRemovalIsNotCommittedKeepsRunning() throws Exception {
    try (PlayedPeers peers = new PlayedPeers(directory, NO_ELECTION)) {
      var _ =
          peers.append(
              1, null, 0, voters(1, 0, peers.founders), voters(1, 1, peers.founders.subList(1, 3)));

      await().during(Cluster.PACE.watchEvery().multipliedBy(4)).until(peers.node().fatal::isEmpty);
      var _ = peers.append(1, at(1, 1), 1);
      await().until(() -> !peers.node().fatal.isEmpty());
    }
  }

  /** Otherwise it writes its term concurrently with a vote, and may put the older one back. */
  @Test
  void aCandidateRaisesItsTermOnlyUnderTheLockThatAVoteHolds() throws Exception {
    try (PlayedPeers peers = new PlayedPeers(directory, NO_ELECTION)) {
      RaftServer.Division voter = peers.node().division();
      CountDownLatch holding = new CountDownLatch(1);
      CountDownLatch released = new CountDownLatch(1);
      // The response to the pre-vote waits for this.
      var _ =
          Thread.ofPlatform()
              .start(() -> {
                synchronized (voter) {
                  holding.countDown();
                  Uninterruptibles.awaitUninterruptibly(released);
                }
              });
      holding.await();
      RaftServer.Division candidate = peers.cluster.start(peers.founders.getLast()).division();
      await()
          .pollInterval(Duration.ofMillis(10))
          .until(() -> isRunning("RaftServerImpl", "requestVote"));

      synchronized (candidate) {
        released.countDown();

        await().during(ELECTION_MAX).until(() -> candidate.getInfo().getCurrentTerm() == 0);
      }

      await().until(candidate.getInfo()::isLeaderReady);
    }
  }

  private static boolean isRunning(String className, String method) {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Stream::of)
        .anyMatch(frame ->
            frame.getClassName().endsWith("." + className) && frame.getMethodName().equals(method));
  }
}
