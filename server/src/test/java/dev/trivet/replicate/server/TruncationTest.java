package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc.PeersImplBase;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.replicate.ratis.RatisReflection;
import dev.trivet.replicate.ratis.SyncMark;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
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

  private record Ack(AppendResult result, long matchIndex, long flushIndex) {}

  @Test
  void replacedEntriesAreAcknowledgedOnlyAfterTheyAreFlushed() throws Exception {
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      cluster.founders.addAll(cluster.members(3));
      Node follower = cluster.start(cluster.founders.getFirst());
      RaftLog log = follower.division().getRaftLog();
      Queue<Ack> acks = new ConcurrentLinkedQueue<>();
      StreamObserver<AppendFrame> newLeader =
          stream(
              follower,
              reply ->
                  acks.add(new Ack(reply.getResult(), reply.getMatchIndex(), log.getFlushIndex())));
      StreamObserver<AppendFrame> oldLeader = stream(follower, _ -> {});

      // The log's thread takes this lock after each flush, so the rest queues up behind it.
      synchronized (RatisReflection.of(log, "fileLogWorker", "writeTasks")) {
        oldLeader.onNext(entries(cluster, 1, 0, 0, 0));
        await().atMost(Cluster.PATIENCE).until(() -> log.getFlushIndex() == 0);
        oldLeader.onNext(entries(cluster, 1, 1, 1, 2));
        newLeader.onNext(entries(cluster, 2, 1, 1, 1));
        newLeader.onNext(entries(cluster, 2, 2, 2, 2));
        newLeader.onNext(entries(cluster, 2, 2, 3, 3));
      }

      await().atMost(Cluster.PATIENCE).until(() -> acks.size() == 3);
      assertThat(acks)
          .allSatisfy(ack -> {
            assertThat(ack.result()).isEqualTo(AppendResult.SUCCESS);
            assertThat(ack.flushIndex()).isGreaterThanOrEqualTo(ack.matchIndex());
          });
    }
  }

  @Test
  void theSyncMarkFallsBeforeATruncationAndRisesWithTheNewEntries() throws Exception {
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      cluster.founders.addAll(cluster.members(3));
      Member member = cluster.founders.getFirst();
      Node follower = cluster.start(member);
      Path segments = RaftFiles.logs(cluster.folderOf(member)).getFirst();
      RaftLog log = follower.division().getRaftLog();
      StreamObserver<AppendFrame> oldLeader = stream(follower, _ -> {});
      oldLeader.onNext(entries(cluster, 1, 0, 0, 5));
      await().atMost(Cluster.PATIENCE).until(() -> SyncMark.read(segments) == 5);

      // The log's thread waits for this lock after its next flush, and so before the truncation.
      synchronized (RatisReflection.of(log, "fileLogWorker", "writeTasks")) {
        oldLeader.onNext(entries(cluster, 1, 1, 6, 6));
        stream(follower, _ -> {}).onNext(entries(cluster, 2, 1, 1, 2));

        await().atMost(Cluster.PATIENCE).until(() -> SyncMark.read(segments) == 0);
      }

      await().atMost(Cluster.PATIENCE).until(() -> SyncMark.read(segments) == 2);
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

  private static StreamObserver<AppendFrame> stream(
      Node follower, Consumer<AppendEntriesReplyProto> onReply) {
    return ((PeersImplBase) follower.replica.peerService())
        .append(
            new StreamObserver<>() {
              @Override
              public void onNext(AppendFrame frame) {
                try {
                  onReply.accept(
                      AppendEntriesReplyProto.parseFrom(frame.getContent().toByteArray()));
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }

              @Override
              public void onError(Throwable failure) {
                follower.fatal.add(failure);
              }

              @Override
              public void onCompleted() {}
            });
  }
}
