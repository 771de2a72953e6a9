package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.PlayedPeers.NOTHING;
import static dev.trivet.replicate.server.PlayedPeers.NO_ELECTION;
import static dev.trivet.replicate.server.PlayedPeers.at;
import static dev.trivet.replicate.server.PlayedPeers.entry;
import static dev.trivet.replicate.server.PlayedPeers.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc;
import dev.trivet.replicate.log.DurableVotes;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.replicate.ratis.RatisReflection;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.storage.RaftStorage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node sends nothing before it is on disk. The test plays the leaders and the candidates. */
@SuppressWarnings("NullAway.Init") // Set before each test.
final class DurabilityTest {
  @TempDir Path directory;
  private PlayedPeers peers;

  @BeforeEach
  void start() throws IOException {
    peers = new PlayedPeers(directory, NO_ELECTION);
  }

  @AfterEach
  void stop() throws IOException {
    peers.close();
  }

  @Test
  void newDirectoriesAreSyncedUpToTheDataDirectory() throws IOException {
    List<String> synced = new ArrayList<>();

    try (RaftStorage storage = Storages.open(directory.resolve("data/raft/group"))) {
      var _ =
          DurableVotes.open(
              storage, each -> synced.add(each.getFileName().toString()), _ -> synced.add("votes"));
    }

    assertThat(synced).containsExactly("votes", "data", "raft", "group", "current");
  }

  @Test
  void aVoteSurvivesTheLossOfRatissRename() throws Exception {
    Path file = peers.current().resolve(RaftFiles.VOTE);
    byte[] before = Files.readAllBytes(file);
    assertThat(peers.votesFor(peers.leaderOf(1), 7, at(1, 0))).isTrue();

    peers.stop();
    Files.write(file, before);
    peers.start();

    assertThat(peers.votesFor(peers.leaderOf(2), 7, at(1, 0))).isFalse();
    assertThat(peers.node().replica.leadership().term()).isEqualTo(7);
  }

  @Test
  void aNodeStillVotesIfOnlyRatissCopyCannotBeWritten() throws Exception {
    block(RaftFiles.VOTE);

    assertThat(peers.votesFor(peers.leaderOf(1), 7, at(1, 0))).isTrue();

    assertThat(peers.node().replica.leadership().term()).isEqualTo(7);
    assertThat(peers.node().fatal).isEmpty();
  }

  @Test
  void aVoteThatCannotBeWrittenIsNotSentAndStopsTheNode() throws Exception {
    block("votes");

    assertThatThrownBy(() -> peers.votesFor(peers.leaderOf(7), 7, at(1, 0)))
        .isInstanceOf(IOException.class);

    assertThat(peers.node().fatal).singleElement().isInstanceOf(IOException.class);
    // Ratis has the term in memory now, and would not write it again.
    assertThatThrownBy(() -> peers.append(7, null, NOTHING, entry(7, 0)))
        .hasMessageContaining("has failed");
  }

  /** Neither a write nor a rename replaces a directory that has entries. */
  private void block(String file) throws IOException {
    Files.delete(peers.current().resolve(file));
    Files.createDirectories(peers.current().resolve(file).resolve("in the way"));
  }

  @Test
  void aRequestForAnotherIncarnationIsNotDelivered() throws Exception {
    Member other = peers.cluster.member(peers.node().self.name());
    Inbox<AppendFrame> responses = new Inbox<>();

    ((PeersGrpc.PeersImplBase) peers.node().replica.peerService())
        .append(responses)
        .onNext(LeaderMessages.frame(LeaderMessages.from(peers.leaderOf(1), other, 1).build()));

    assertThat(await().until(responses::failure, Objects::nonNull))
        .hasMessageContaining(other.incarnation());
    assertThat(peers.node().replica.leadership().term()).isZero();
  }

  @Test
  void anEntryThatComesAgainIsAcknowledgedWhenItsFirstWriteIsSynced() throws Exception {
    var _ = peers.append(1, null, NOTHING, entry(1, 0));
    CompletableFuture<AppendEntriesReplyProto> again;

    // The log's thread takes this lock after each flush, so the next entry stays in its queue.
    synchronized (RatisReflection.of(peers.log(), "fileLogWorker", "writeTasks")) {
      var _ = peers.send(1, at(1, 0), NOTHING, entry(1, 1));
      await().until(() -> peers.log().getFlushIndex() == 1);
      var _ = peers.send(1, at(1, 1), NOTHING, entry(1, 2));
      again = peers.send(1, at(1, 1), NOTHING, entry(1, 2));

      assertThat(peers.append(1, at(1, 2), NOTHING).getResult())
          .as("a heartbeat")
          .isEqualTo(AppendResult.SUCCESS);
      assertThat(peers.append(0, null, NOTHING).getResult()).isEqualTo(AppendResult.NOT_LEADER);
      assertThat(again).isNotDone();
    }

    assertThat(Cluster.get(again).getMatchIndex()).isEqualTo(2);
    assertThat(peers.node().fatal).isEmpty();
  }

  @Test
  void noEntryIsAcknowledgedOnceAWriteHasFailed() throws Exception {
    var _ = peers.append(1, null, NOTHING, entry(1, 0));
    ((FileChannel) RatisReflection.of(peers.log(), "fileLogWorker", "out", "out", "fileChannel"))
        .close();

    assertThatThrownBy(() -> peers.append(1, at(1, 0), NOTHING, entry(1, 1)))
        .isInstanceOf(ExecutionException.class);

    assertThatThrownBy(() -> peers.append(1, at(1, 0), NOTHING, entry(1, 1)))
        .hasMessageContaining("has failed");
    assertThat(peers.node().fatal).isNotEmpty();
  }

  @Test
  void theFirstEntryOfANewLogDoesNotCountAsSynced() {
    assertThat(RatisReflection.of(peers.log(), "fileLogWorker", "writeTasks", "index"))
        .isEqualTo(NOTHING);
  }

  @Test
  void aNodeStopsInsteadOfRemovingAnEntryThatItHasApplied() throws Exception {
    var _ = peers.append(1, null, 1, voters(1, 0, peers.founders), entry(1, 1));
    peers.cluster.awaitApplied(1);
    // Ratis forgets the commit index.
    peers.restart();

    assertThatThrownBy(() -> peers.append(2, at(1, 0), NOTHING, entry(2, 1)))
        .hasMessageContaining("entry 1 would be removed");

    assertThat(peers.node().fatal).isNotEmpty();
    assertThat(peers.log().getTermIndex(1)).isEqualTo(at(1, 1));
  }
}
