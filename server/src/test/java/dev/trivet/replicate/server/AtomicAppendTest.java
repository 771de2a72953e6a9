package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc.PeersImplBase;
import dev.trivet.replicate.ratis.RaftPeers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower with a real Ratis log. The test plays the leader of term 1, and a candidate. */
@SuppressWarnings("NullAway.Init") // Each test starts the follower.
final class AtomicAppendTest {
  private static final long TERM = 1;
  private static final Duration NO_ELECTION = Duration.ofHours(1);

  @TempDir Path folder;

  private List<Member> members;
  private Node follower;
  private RaftServer.Division division;

  private void startFollower(Duration electionTimeout) throws IOException {
    members = new Cluster(folder, Cluster.PACE).members(3);
    follower = new Node(folder, members.getFirst(), members, Cluster.PACE, electionTimeout);
    division = follower.division();
  }

  @AfterEach
  void stopFollower() throws Exception {
    follower.close();
  }

  @Test
  void anEntryIsNotAcknowledgedAfterAVoteForACandidateThatLacksIt() throws Exception {
    startFollower(NO_ELECTION);
    assertThat(reply(send(command(0))).getResult()).isEqualTo(AppendResult.SUCCESS);
    Inbox<AppendFrame> responses = new Inbox<>();
    boolean isGranted = false;

    // This stops the append after its checks. Only this thread can still read the log.
    try (var _ = ((RaftLogBase) division.getRaftLog()).readLock()) {
      Thread append = Thread.ofPlatform().start(() -> send(command(1), responses));
      await().atMost(Cluster.PATIENCE).until(() -> isAboutToWrite(append));
      if (!isDivisionLocked()) {
        isGranted = votesForCandidateWith(0);
      }
    }

    assertThat(reply(responses).getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(isGranted || votesForCandidateWith(0)).as("the vote is granted").isFalse();
    assertThat(votesForCandidateWith(1)).isTrue();
  }

  @Test
  void aLateCopyOfAnEarlierRequestLeavesALaterConfigurationInForce() throws Exception {
    startFollower(NO_ELECTION);
    List<Member> two = members.subList(0, 2);
    for (LogEntryProto entry :
        List.of(configuration(0, members), command(1), configuration(2, two))) {
      assertThat(reply(send(entry)).getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    AppendEntriesReplyProto late = reply(send(command(1)));

    assertThat(late.getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(late.getIsHearbeat()).isFalse();
    assertThat(late.getMatchIndex()).isOne();
    assertThat(late.getNextIndex()).isEqualTo(2);
    assertThat(follower.replica.members()).containsExactlyInAnyOrderElementsOf(two);
  }

  @Test
  void aCandidateStepsDownAndAppends() throws Exception {
    startFollower(Duration.ofSeconds(2));
    await().atMost(Cluster.PATIENCE).until(division.getInfo()::isCandidate);

    assertThat(reply(send(command(0))).getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(division.getRaftLog().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(TERM, 0));
  }

  private static boolean isAboutToWrite(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("writeLock"));
  }

  /** Whether a vote would have to wait. */
  private boolean isDivisionLocked() {
    RaftServer.Division lock = division;
    Thread probe =
        Thread.ofPlatform()
            .start(() -> {
              synchronized (lock) {
                lock.notifyAll();
              }
            });
    await()
        .atMost(Cluster.PATIENCE)
        .until(() -> !probe.isAlive() || probe.getState() == Thread.State.BLOCKED);
    return probe.isAlive();
  }

  private boolean votesForCandidateWith(long lastIndex) throws IOException {
    var candidate = LeaderMessages.from(members.getLast(), follower.self, TERM + 1);
    return division
        .getRaftServer()
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(candidate.getServerRequest())
                .setCandidateTerm(TERM + 1)
                .setCandidateLastEntry(TermIndex.valueOf(TERM, lastIndex).toProto())
                .build())
        .getServerReply()
        .getSuccess();
  }

  private Inbox<AppendFrame> send(LogEntryProto entry) {
    Inbox<AppendFrame> responses = new Inbox<>();
    send(entry, responses);
    return responses;
  }

  /** Each entry comes on a new stream. */
  private void send(LogEntryProto entry, Inbox<AppendFrame> responses) {
    var request =
        LeaderMessages.from(members.get(1), follower.self, TERM)
            .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
            .addEntries(entry);
    if (entry.getIndex() > 0) {
      request.setPreviousLog(TermIndex.valueOf(TERM, entry.getIndex() - 1).toProto());
    }
    ((PeersImplBase) follower.replica.peerService())
        .append(responses)
        .onNext(LeaderMessages.frame(request.build()));
  }

  private static AppendEntriesReplyProto reply(Inbox<AppendFrame> responses) throws IOException {
    return AppendEntriesReplyProto.parseFrom(
        responses.awaitCount(1).getFirst().getContent().toByteArray());
  }

  private static LogEntryProto command(long index) {
    return LogEntryProto.newBuilder()
        .setTerm(TERM)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder().setClientId(ClientId.randomId().toByteString()))
        .build();
  }

  private static LogEntryProto configuration(long index, List<Member> voters) {
    RaftConfigurationProto.Builder peers = RaftConfigurationProto.newBuilder();
    voters.forEach(member -> peers.addPeers(RaftPeers.peer(member).getRaftPeerProto()));
    return LogEntryProto.newBuilder()
        .setTerm(TERM)
        .setIndex(index)
        .setConfigurationEntry(peers)
        .build();
  }
}
