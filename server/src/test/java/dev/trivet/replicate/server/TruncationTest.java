package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.PlayedPeers.NOTHING;
import static dev.trivet.replicate.server.PlayedPeers.NO_ELECTION;
import static dev.trivet.replicate.server.PlayedPeers.at;
import static dev.trivet.replicate.server.PlayedPeers.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc.PeersImplBase;
import dev.trivet.replicate.ratis.MarkFiles;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.replicate.ratis.RatisReflection;
import io.grpc.stub.StreamObserver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A follower with a real Ratis log whose tail a new leader replaces. The test plays the leaders.
 */
final class TruncationTest {
  @TempDir Path folder;

  /** Otherwise the flush index of the removed entries would count for those that replace them. */
  @Test
  void aTruncationWaitsForEarlierWritesAndIsDoneBeforeTheNextOne() throws Exception {
    try (PlayedPeers peers = new PlayedPeers(folder, NO_ELECTION)) {
      var _ = peers.append(1, null, NOTHING, entry(1, 0), entry(1, 1), entry(1, 2));
      CompletableFuture<AppendEntriesReplyProto> replaced;

      // The log's thread takes this lock after each flush, so the rest queues up behind it.
      synchronized (RatisReflection.of(peers.log(), "fileLogWorker", "writeTasks")) {
        var _ = peers.send(1, at(1, 2), NOTHING, entry(1, 3));
        await().until(() -> peers.log().getFlushIndex() == 3);
        replaced = peers.send(2, at(1, 0), NOTHING, entry(2, 1));
        await().until(() -> peers.node().replica.leadership().term() == 2);
        var _ = CompletableFuture.runAsync(() -> peers.send(2, at(2, 1), 1).join());

        await().during(Duration.ofMillis(300)).until(() -> peers.log().getLastCommittedIndex() < 1);
      }

      assertThat(Cluster.get(replaced).getMatchIndex()).isOne();
      assertThat(peers.log().getFlushIndex()).isOne();
      assertThat(RatisReflection.of(peers.log(), "fileLogWorker", "writeTasks", "index"))
          .isIn(0L, 1L);
    }
  }

  @Test
  void theSyncMarkFallsBeforeATruncationAndRisesWithTheNewEntries() throws Exception {
    try (PlayedPeers peers = new PlayedPeers(folder, NO_ELECTION)) {
      var _ = peers.append(1, null, NOTHING, entry(1, 0), entry(1, 1), entry(1, 2), entry(1, 3));
      assertThat(MarkFiles.read(peers.current())).isEqualTo(3);

      var _ = Cluster.get(peers.log().truncate(1));
      assertThat(MarkFiles.read(peers.current())).isZero();

      var _ = peers.append(2, at(1, 0), NOTHING, entry(2, 1), entry(2, 2));
      assertThat(MarkFiles.read(peers.current())).isEqualTo(2);
    }
  }

  /** Ratis syncs no truncated segment, so a power cut can keep its new name and its old length. */
  @Test
  void aSegmentWhoseTruncationWasLostIsReadOnlyAsFarAsItsName() throws Exception {
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      cluster.founders.addAll(cluster.members(3));
      Member member = cluster.founders.getFirst();
      Node follower = cluster.start(member);
      Path segments = RaftFiles.logs(cluster.folderOf(member)).getFirst();
      Inbox<AppendFrame> responses = new Inbox<>();
      StreamObserver<AppendFrame> leaders =
          ((PeersImplBase) follower.replica.peerService()).append(responses);
      leaders.onNext(entries(cluster, 1, 0, 0, 2));
      var _ = responses.awaitCount(1);
      byte[] untruncated = Files.readAllBytes(segments.resolve("log_inprogress_0"));
      leaders.onNext(entries(cluster, 2, 1, 1, 1));
      var _ = responses.awaitCount(2);
      cluster.stop(follower);
      assertThat(segments.resolve("log_0-0")).exists();
      Files.write(segments.resolve("log_0-0"), untruncated);

      RaftLog log = cluster.start(member).division().getRaftLog();

      assertThat(log.getTermIndex(0)).isEqualTo(TermIndex.valueOf(1, 0));
      assertThat(log.getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(2, 1));
    }
  }

  private static AppendFrame entries(
      Cluster cluster, int term, long previousTerm, long first, long last) {
    var request =
        LeaderMessages.from(cluster.founders.get(term), cluster.founders.getFirst(), term)
            .setLeaderCommit(RaftLog.INVALID_LOG_INDEX);
    if (first > 0) {
      request.setPreviousLog(TermIndex.valueOf(previousTerm, first - 1).toProto());
    }
    for (long index = first; index <= last; index++) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder()
                      .setClientId(ClientId.randomId().toByteString())));
    }
    return LeaderMessages.frame(request.build());
  }
}
