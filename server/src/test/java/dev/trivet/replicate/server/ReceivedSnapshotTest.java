package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.PlayedPeers.NOTHING;
import static dev.trivet.replicate.server.PlayedPeers.NO_ELECTION;
import static dev.trivet.replicate.server.PlayedPeers.at;
import static dev.trivet.replicate.server.PlayedPeers.entry;
import static dev.trivet.replicate.server.PlayedPeers.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower whose log has entries of term 1 gets snapshots. */
@SuppressWarnings("NullAway.Init") // Set before each test.
final class ReceivedSnapshotTest {
  @TempDir Path directory;
  private PlayedPeers peers;

  private void start(Duration electionMax) throws Exception {
    peers = new PlayedPeers(directory, electionMax);
    var _ =
        peers.append(
            1, null, NOTHING, voters(1, 0, peers.founders), entry(1, 1), entry(1, 2), entry(1, 3));
  }

  private List<InstallSnapshotRequestProto> snapshot(long term, TermIndex last) throws IOException {
    return peers.snapshot(term, last, voters(1, 0, peers.founders));
  }

  @AfterEach
  void stop() throws IOException {
    peers.close();
    assertThat(peers.node().fatal).isEmpty();
  }

  @Test
  void aLogThatHasTheSnapshotsLastEntryStaysAndIsCommittedUpToIt() throws Exception {
    start(NO_ELECTION);

    assertThat(peers.install(snapshot(1, at(1, 2))))
        .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

    assertThat(peers.log().getLastCommittedIndex()).isEqualTo(2);
    assertThat(peers.append(1, at(1, 3), 2, entry(1, 4)).getMatchIndex()).isEqualTo(4);
  }

  @Test
  void aLogThatConflictsWithTheSnapshotIsNotVotedBy() throws Exception {
    start(NO_ELECTION);

    assertThat(peers.install(snapshot(2, at(2, 2)))).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(peers.votesFor(peers.leaderOf(3), 3, at(1, 9))).isFalse();
    assertThat(peers.log().getTermIndex(1)).isNull();
  }

  /** 0.7.0 left such a log, and appended to it after it had removed what follows the snapshot. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aConflictingLogIsRemovedAtTheStart(boolean isContinued) throws Exception {
    start(NO_ELECTION);
    long last = isContinued ? 3 : 2;
    peers.restart();
    byte[] segment = Files.readAllBytes(peers.current().resolve("log_inprogress_0"));
    var _ = peers.install(snapshot(2, at(2, last)));
    if (isContinued) {
      var _ = peers.append(2, at(2, last), last, entry(2, last + 1));
    }
    peers.stop();
    Files.write(peers.current().resolve("log_0-3"), segment);

    peers.start();

    assertThat(peers.log().getTermIndex(1)).isNull();
    long end = isContinued ? last + 1 : last;
    assertThat(peers.append(2, at(2, end), last, entry(2, end + 1)).getMatchIndex())
        .isEqualTo(end + 1);
    peers.restart();
    assertThat(peers.log().getLastEntryTermIndex()).isEqualTo(at(2, end + 1));
  }

  @Test
  void aTransferIsNotCompletedWithTheCountOfAnother() throws Exception {
    start(NO_ELECTION);
    var first = snapshot(1, at(1, 10));
    var second = snapshot(1, at(1, 10));
    var _ = peers.install(List.of(first.getFirst(), second.getFirst()));

    assertThatThrownBy(() -> peers.install(first.subList(1, first.size())))
        .hasMessageContaining("another transfer");

    assertThat(peers.install(second.subList(1, second.size())))
        .isEqualTo(InstallSnapshotResult.SUCCESS);
    peers.cluster.awaitApplied(10);
  }

  @Test
  void aDeposedLeadersFirstChunkDoesNotDisturbTheCurrentTransfer() throws Exception {
    start(NO_ELECTION);
    var current = snapshot(2, at(2, 10));
    var _ = peers.install(List.of(current.getFirst(), snapshot(1, at(1, 8)).getFirst()));

    assertThat(peers.install(current.subList(1, current.size())))
        .isEqualTo(InstallSnapshotResult.SUCCESS);

    peers.cluster.awaitApplied(10);
  }

  @Test
  void aSnapshotThatDoesNotFitIsRejectedBeforeAnythingIsWritten() throws Exception {
    start(NO_ELECTION);
    var chunks = snapshot(1, at(1, 10));
    InstallSnapshotRequestProto.Builder huge = chunks.getFirst().toBuilder();
    huge.getSnapshotChunkBuilder().setTotalSize(1L << 60);

    assertThatThrownBy(() -> peers.install(List.of(huge.build()))).hasMessageContaining("No space");

    assertThat(peers.node().replica.snapshotShortfallBytes()).isPositive();
    assertThat(peers.install(chunks)).isEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(peers.node().replica.snapshotShortfallBytes()).isZero();
  }

  @Test
  void aSecondSnapshotWaitsUntilTheFirstIsLoaded() throws Exception {
    start(NO_ELECTION);
    var second = snapshot(1, at(1, 20));
    peers.node().applying.lock();
    try {
      var _ = peers.append(1, at(1, 3), 1);
      await().until(peers.node().applying::hasQueuedThreads);
      var _ = peers.install(snapshot(1, at(1, 10)));

      assertThatThrownBy(() -> peers.install(second)).hasMessageContaining("not loaded yet");
    } finally {
      peers.node().applying.unlock();
    }

    await().ignoreExceptions().until(() -> peers.install(second) == InstallSnapshotResult.SUCCESS);
    peers.cluster.awaitApplied(20);
  }

  @Test
  void aChunkOutOfOrderDoesNotStopTheElectionTimer() throws Exception {
    start(Duration.ofSeconds(1));
    var chunks = snapshot(1, at(1, 10));
    var _ = peers.install(List.of(chunks.getFirst()));

    assertThatThrownBy(() -> peers.install(List.of(chunks.getLast())))
        .hasMessageContaining("chunk index");

    // A candidate forgets the leader.
    await().until(() -> peers.node().replica.leadership().leader() == null);
  }
}
