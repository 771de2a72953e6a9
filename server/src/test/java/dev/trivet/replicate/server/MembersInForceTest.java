package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.PlayedPeers.NO_ELECTION;
import static dev.trivet.replicate.server.PlayedPeers.at;
import static dev.trivet.replicate.server.PlayedPeers.entry;
import static dev.trivet.replicate.server.PlayedPeers.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.peer.Member;
import dev.trivet.replicate.ratis.MembersFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The members in force are the last ones of the log or of its snapshot. */
@SuppressWarnings("NullAway.Init") // Set before each test.
final class MembersInForceTest {
  private PlayedPeers peers;
  private List<Member> five;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    peers = new PlayedPeers(directory, NO_ELECTION);
    five =
        Stream.concat(
                peers.founders.stream(),
                Stream.of(peers.cluster.member("n3"), peers.cluster.member("n4")))
            .toList();
  }

  @AfterEach
  void stop() throws IOException {
    peers.close();
    assertThat(peers.node().fatal).isEmpty();
  }

  @Test
  void aRequestThatTruncatesTheLogBringsItsMembersIntoForce() throws Exception {
    var _ = peers.append(1, null, 0, voters(1, 0, peers.founders), entry(1, 1));

    var reply = peers.append(2, at(1, 0), 0, voters(2, 1, peers.founders), voters(2, 2, five));

    assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(peers.node().replica.members()).isEqualTo(five);
  }

  @Test
  void aTruncationUndoesAChangeOfTheMembers() throws Exception {
    var _ = peers.append(1, null, 0, voters(1, 0, peers.founders), entry(1, 1), voters(1, 2, five));

    var _ = peers.append(2, at(1, 0), 0, entry(2, 1));

    assertThat(peers.node().replica.members()).isEqualTo(peers.founders);
  }

  @Test
  void aChunkOfADeposedLeaderLeavesTheMembersAlone() throws Exception {
    var _ = peers.append(2, null, 1, voters(1, 0, peers.founders), voters(2, 1, five));

    var result = peers.install(peers.snapshot(1, at(1, 0), voters(1, 0, peers.founders)));

    assertThat(result).isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(peers.node().replica.members()).isEqualTo(five);
  }

  @Test
  void aSnapshotsMembersHoldFromItsInstallationUntilTheLogHasLaterOnes() throws Exception {
    var chunks = peers.snapshot(1, at(1, 10), voters(1, 12, five));

    var _ = peers.install(chunks.subList(0, chunks.size() - 1));
    assertThat(peers.node().replica.members()).isEqualTo(peers.founders);
    var _ = peers.install(List.of(chunks.getLast()));
    assertThat(peers.append(1, at(1, 10), 10, entry(1, 11)).getResult())
        .isEqualTo(AppendResult.SUCCESS);
    assertThat(peers.node().replica.members()).isEqualTo(five);
    peers.restart();
    assertThat(peers.node().replica.members()).isEqualTo(five);
  }

  /** A leader of 0.7.0 sends its newest members, whether they are committed or not. */
  @Test
  void aSnapshotsMembersThatWereNeverCommittedGiveWayToTheLog() throws Exception {
    var _ = peers.install(peers.snapshot(1, at(1, 10), voters(1, 12, five)));

    var _ = peers.append(2, at(1, 10), 10, voters(2, 11, peers.founders), entry(2, 12));
    assertThat(peers.node().replica.members()).isEqualTo(peers.founders);
    peers.restart();
    var _ = peers.append(2, at(2, 12), 10, entry(2, 13));
    assertThat(peers.node().replica.members()).isEqualTo(peers.founders);
  }

  @Test
  void aNodeThatIsKilledJustAfterASnapshotIsInPlaceStartsWithItsMembers() throws Exception {
    LogEntryProto members = voters(0, 8, five);
    var _ = peers.install(peers.snapshot(1, at(1, 10), members));
    peers.stop();
    Files.delete(peers.current().resolve("raft-meta.conf"));
    MembersFile.attach(peers.current().resolveSibling("sm"), members);

    peers.start();
    var _ = peers.append(1, at(1, 10), 11, entry(1, 11));
    peers.restart();

    assertThat(peers.node().replica.members()).isEqualTo(five);
  }

  @Test
  void aNodeThatHasLostItsMembersDoesNotFallBackToTheInitialOnes() throws Exception {
    var _ = peers.install(peers.snapshot(1, at(1, 10), voters(1, 8, five)));
    peers.stop();
    Files.write(peers.current().resolve("raft-meta.conf"), new byte[0]);

    assertThatThrownBy(peers::start).hasMessageContaining("raft-meta.conf is damaged");
  }
}
