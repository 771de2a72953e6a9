package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerTrust;
import dev.trivet.replicate.RaftCallGuard;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.log.DurableEntries;
import dev.trivet.replicate.log.DurableVotes;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import dev.trivet.replicate.transport.LeaderFailureDetector;
import dev.trivet.replicate.transport.RaftPort;
import dev.trivet.replicate.transport.RaftRpcGuard;
import dev.trivet.replicate.transport.RaftService;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks, by the order of events, that state is on disk before it is sent to a peer. */
@Tag("system")
final class DurabilityTest {
  private static final RaftPeerId SELF = RaftPeerId.valueOf("n0@0000000000000001");

  @TempDir Path folder;
  private final List<String> events = new ArrayList<>();
  private final List<Throwable> fatal = new ArrayList<>();
  private final DurableEntries entries = new DurableEntries();

  /** Ratis's responses to entries, in order. */
  private final Deque<CompletableFuture<AppendEntriesReplyProto>> logged = new ArrayDeque<>();

  private RaftStorage storage;
  private DurableVotes votes;

  @BeforeEach
  void open() throws IOException {
    storage = Storages.open(folder.resolve("data/raft/group"));
    votes =
        new DurableVotes(
            synced -> events.add("sync " + synced.getFileName()),
            _ -> events.add("vote on disk"),
            fatal::add);
    votes.open(storage);
  }

  @AfterEach
  void close() throws IOException {
    storage.close();
  }

  @Test
  void newDirectoriesAreSyncedUpToTheDataDirectory() {
    assertThat(events)
        .containsExactly("vote on disk", "sync data", "sync raft", "sync group", "sync current");
  }

  @Test
  void aVoteIsSentOnceItIsOnDisk() throws Exception {
    RaftServer guarded = RaftRpcGuard.guard(voter(7), votes, entries, new SnapshotDirectories());
    events.clear();

    assertThat(guarded.requestVote(question(SELF)).getTerm()).isEqualTo(7);
    assertThat(events).containsExactly("vote in 7", "vote on disk");

    assertThat(guarded.requestVote(question(SELF)).getTerm()).isEqualTo(7);
    assertThat(events).containsExactly("vote in 7", "vote on disk", "vote in 7");
  }

  @Test
  void aLearnerThatRequestsVotesIsNotShutDown() throws Exception {
    RaftPeer learner = RaftPeer.newBuilder().setId("learner").build();
    RaftServer.Division division =
        standIn(
            RaftServer.Division.class,
            _ -> standIn(RaftConfiguration.class, _ -> List.of(learner)));
    RequestVoteReplyProto.Builder reply =
        RequestVoteReplyProto.newBuilder().setShouldShutdown(true);
    RaftServer guarded =
        RaftRpcGuard.guard(
            server(method -> method.equals("getDivision") ? division : reply.build()),
            votes,
            entries,
            new SnapshotDirectories());
    RequestVoteRequestProto request =
        RequestVoteRequestProto.newBuilder().setServerRequest(entry().getServerRequest()).build();

    reply.getServerReplyBuilder().setRequestorId(learner.getId().toByteString());
    assertThat(guarded.requestVote(request).getShouldShutdown()).isFalse();
    reply.getServerReplyBuilder().setRequestorId(RaftPeerId.valueOf("removed").toByteString());
    assertThat(guarded.requestVote(request).getShouldShutdown()).isTrue();
  }

  @Test
  void aRequestForAnotherIncarnationIsNotDelivered() {
    RaftServer guarded = RaftRpcGuard.guard(voter(7), votes, entries, new SnapshotDirectories());
    events.clear();

    assertThatThrownBy(
            () -> guarded.requestVote(question(RaftPeerId.valueOf("n0@0000000000000002"))))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("n0@0000000000000002");
    assertThat(events).isEmpty();
  }

  @Test
  void aCandidateRequestsVotesAfterItsOwnVoteIsSynced() throws Exception {
    List<Member> members = new Cluster(folder, Cluster.PACE).members(2);
    try (RaftPort candidate = port(members.getFirst());
        RaftPort other = port(members.getLast())) {
      other.start();
      candidate.addRaftPeers(List.of(RaftPeers.peer(members.getLast())));
      storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(3, SELF));
      events.clear();

      awaitVote(candidate, members.getLast());
    }

    assertThat(events).startsWith("vote on disk", "requestVote");
  }

  /** The first connection of a process may take longer than a candidate waits. */
  private static void awaitVote(RaftPort candidate, Member voter) {
    await()
        .atMost(Cluster.PATIENCE)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> candidate.requestVote(question(RaftPeers.id(voter))) != null);
  }

  private RaftPort port(Member self) {
    RaftServer voter =
        server(method -> {
          events.add(method);
          return RequestVoteReplyProto.getDefaultInstance();
        });
    return new RaftPort(
        new ReplicaConfig(
            folder,
            self,
            Node.CLUSTER,
            List.of(self),
            Duration.ofMillis(500),
            Duration.ofMillis(900),
            "",
            PeerTrust.NONE,
            0,
            RaftCallGuard.NONE),
        new RaftService(voter, new LeaderFailureDetector(Duration.ofMillis(500))),
        votes);
  }

  @Test
  void aVoteThatCannotBeSyncedIsNotSentAndStopsTheNode() throws Exception {
    DurableVotes broken =
        new DurableVotes(
            _ -> {},
            _ -> {
              if (!events.isEmpty()) {
                throw new IOException("the disk is gone");
              }
            },
            fatal::add);
    events.clear();
    broken.open(storage);
    RaftServer guarded = RaftRpcGuard.guard(voter(8), broken, entries, new SnapshotDirectories());

    assertThatThrownBy(() -> guarded.requestVote(question(SELF)))
        .isInstanceOf(IOException.class)
        .hasMessage("the disk is gone");
    assertThat(fatal).singleElement().isInstanceOf(IOException.class);
  }

  @Test
  void anInterruptedSyncNeitherRespondsNorStopsTheNodeAndTheNextOneRuns() throws Exception {
    AtomicBoolean isInterrupted = new AtomicBoolean();
    DurableVotes interrupted =
        new DurableVotes(
            _ -> {},
            _ -> {
              if (isInterrupted.getAndSet(false)) {
                throw new ClosedByInterruptException();
              }
              events.add("synced");
            },
            fatal::add);
    events.clear();
    interrupted.open(storage);
    events.clear();
    events.add("opened");
    isInterrupted.set(true);
    RaftServer guarded =
        RaftRpcGuard.guard(voter(8), interrupted, entries, new SnapshotDirectories());

    assertThatThrownBy(() -> guarded.requestVote(question(SELF)))
        .isInstanceOf(ClosedByInterruptException.class);
    assertThat(fatal).isEmpty();
    assertThat(events).doesNotContain("synced");

    assertThat(guarded.requestVote(question(SELF)).getTerm()).isEqualTo(8);
    assertThat(events).endsWith("synced");
  }

  @Test
  void entriesThatComeAgainAreAcknowledgedWhenTheirFirstWriteIsOnDisk() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> first = new CompletableFuture<>();
    logged.addAll(List.of(first, taken(), taken()));
    RaftServer guarded = RaftRpcGuard.guard(follower(), votes, entries, new SnapshotDirectories());

    var answer = guarded.appendEntriesAsync(entry());
    var again = guarded.appendEntriesAsync(entry());
    var heartbeat = guarded.appendEntriesAsync(entry().toBuilder().clearEntries().build());
    assertThat(heartbeat).isCompleted();
    assertThat(answer).isNotDone();
    assertThat(again).isNotDone();

    first.complete(AppendEntriesReplyProto.getDefaultInstance());
    assertThat(answer).isCompleted();
    assertThat(again).isCompleted();
  }

  @Test
  void entriesThatALaterRequestAppendedFirstAreAcknowledgedWhenThatWriteIsOnDisk()
      throws Throwable {
    CompletableFuture<AppendEntriesReplyProto> write = new CompletableFuture<>();

    var overtaken =
        entries.append(
            () -> {
              var _ = entries.append(() -> write, () -> 0);
              return taken();
            },
            () -> 0);

    assertThat(overtaken).isNotDone();
    write.complete(AppendEntriesReplyProto.getDefaultInstance());
    assertThat(overtaken).isCompleted();
  }

  @Test
  void aRejectionIsSentAtOnce() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> first = new CompletableFuture<>();
    logged.addAll(
        List.of(
            first,
            CompletableFuture.completedFuture(
                AppendEntriesReplyProto.newBuilder().setResult(AppendResult.NOT_LEADER).build())));
    RaftServer guarded = RaftRpcGuard.guard(follower(), votes, entries, new SnapshotDirectories());

    assertThat(guarded.appendEntriesAsync(entry())).isNotDone();
    assertThat(guarded.appendEntriesAsync(entry())).isCompleted();
  }

  @Test
  void aWriteSupersededByASnapshotBlocksNothing() throws Exception {
    logged.addAll(List.of(new CompletableFuture<>(), taken()));
    RaftServer guarded = RaftRpcGuard.guard(follower(), votes, entries, new SnapshotDirectories());
    assertThat(guarded.appendEntriesAsync(entry())).isNotDone();

    entries.restart();

    assertThat(guarded.appendEntriesAsync(entry())).isCompleted();
  }

  @Test
  void noEntriesAreTakenOnceAWriteHasFailed() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> first = new CompletableFuture<>();
    logged.addAll(List.of(first, taken(), taken()));
    RaftServer guarded = RaftRpcGuard.guard(follower(), votes, entries, new SnapshotDirectories());
    var answer = guarded.appendEntriesAsync(entry());
    var again = guarded.appendEntriesAsync(entry());

    // In this order, as Ratis does it.
    entries.fail();
    first.completeExceptionally(new IOException("the disk is gone"));

    assertThat(answer).isCompletedExceptionally();
    assertThat(again).isCompletedExceptionally();
    assertThat(guarded.appendEntriesAsync(entry())).isCompletedExceptionally();
  }

  @Test
  void entriesAreAcknowledgedWhenTheTermOfTheirLeaderIsOnDisk() throws Exception {
    storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(3, SELF));
    logged.addAll(List.of(taken(), taken()));
    RaftServer guarded = RaftRpcGuard.guard(follower(), votes, entries, new SnapshotDirectories());

    assertThat(guarded.appendEntriesAsync(entry().toBuilder().setLeaderTerm(3).build()))
        .isCompleted();
    var answer = guarded.appendEntriesAsync(entry().toBuilder().setLeaderTerm(4).build());
    assertThat(answer).isNotDone();
    events.clear();

    storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(4, SELF));
    assertThat(answer).succeedsWithin(Cluster.PATIENCE);
    assertThat(events).containsExactly("vote on disk");
  }

  @Test
  void entriesThatRatisRejectsBlockNothing() throws Exception {
    RaftServer guarded = RaftRpcGuard.guard(follower(), votes, entries, new SnapshotDirectories());
    assertThatThrownBy(() -> guarded.appendEntriesAsync(entry()))
        .isInstanceOf(NoSuchElementException.class);
    logged.add(taken());

    assertThat(guarded.appendEntriesAsync(entry())).isCompleted();
  }

  /** The leader's connection broke, and it starts over. */
  @Test
  void aSnapshotThatIsBeingPutInPlaceIsNotRemovedByItsNextSending() throws Exception {
    SnapshotDirectories snapshots = new SnapshotDirectories();
    snapshots.init(storage);
    Path arrived = storage.getStorageDir().getTmpDir().toPath().resolve("snapshot-1");
    Files.createDirectories(arrived);
    AtomicReference<@Nullable Thread> second = new AtomicReference<>();
    AtomicBoolean isThere = new AtomicBoolean();
    RaftServer guarded =
        RaftRpcGuard.guard(
            server(_ -> {
              Thread begun = second.get();
              if (begun == null) {
                throw new IOException("the second sending is refused");
              }
              begun.start();
              // It waits, or has gone as far as it can.
              while (begun.getState() != Thread.State.BLOCKED && begun.isAlive()) {
                Thread.onSpinWait();
              }
              isThere.set(Files.exists(arrived));
              second.set(null);
              throw new IOException("and so is the first");
            }),
            votes,
            entries,
            snapshots);
    Thread again =
        Thread.ofPlatform()
            .unstarted(() ->
                assertThatThrownBy(() -> guarded.installSnapshot(piece(0)))
                    .isInstanceOf(IOException.class));
    second.set(again);

    assertThatThrownBy(() -> guarded.installSnapshot(piece(7))).hasMessage("and so is the first");

    again.join();
    snapshots.close();
    assertThat(isThere).isTrue();
    assertThat(arrived).doesNotExist();
  }

  @Test
  void aSnapshotThatDoesNotFitIsRejectedBeforeAnythingIsWritten() throws Exception {
    try (SnapshotDirectories snapshots = new SnapshotDirectories()) {
      snapshots.init(storage);
      RaftServer guarded =
          RaftRpcGuard.guard(
              server(_ -> {
                throw new IOException("it reached Ratis");
              }),
              votes,
              entries,
              snapshots);
      InstallSnapshotRequestProto.Builder huge = piece(0).toBuilder();
      huge.getSnapshotChunkBuilder().setTotalSize(1L << 60);

      assertThatThrownBy(() -> guarded.installSnapshot(huge.build()))
          .hasMessageContaining("No space");
      assertThat(snapshots.room().shortfallBytes()).isPositive();
      assertThatThrownBy(() -> guarded.installSnapshot(piece(0))).hasMessage("it reached Ratis");
      assertThat(snapshots.room().shortfallBytes()).isZero();
    }
  }

  private static InstallSnapshotRequestProto piece(int number) {
    return InstallSnapshotRequestProto.newBuilder()
        .setServerRequest(RaftRpcRequestProto.newBuilder().setReplyId(SELF.toByteString()))
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder().setRequestIndex(number))
        .build();
  }

  private static CompletableFuture<AppendEntriesReplyProto> taken() {
    return CompletableFuture.completedFuture(AppendEntriesReplyProto.getDefaultInstance());
  }

  private static AppendEntriesRequestProto entry() {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setReplyId(SELF.toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.randomId())))
        .addEntries(LogEntryProto.getDefaultInstance())
        .build();
  }

  /** Responds to entries with the prepared responses. */
  private RaftServer follower() {
    RaftPeer self = RaftPeer.newBuilder().setId(SELF).build();
    RaftServer.Division division =
        standIn(
            RaftServer.Division.class,
            method ->
                switch (method) {
                  case "getRaftLog" -> standIn(RaftLog.class, _ -> 0L);
                  case "getInfo" ->
                      standIn(
                          DivisionInfo.class,
                          name -> name.equals("isFollower") ? true : LifeCycle.State.RUNNING);
                  default ->
                      standIn(
                          RaftConfiguration.class,
                          name ->
                              switch (name) {
                                case "getPeer" -> self;
                                case "getLogEntryIndex" -> -1L;
                                default -> List.of();
                              });
                });
    return server(method ->
        switch (method) {
          case "getDivision" -> division;
          case "appendEntriesAsync" -> logged.remove();
          default -> throw new UnsupportedOperationException(method);
        });
  }

  /** Votes in a term by writing Ratis's own file. */
  private RaftServer voter(long term) {
    return server(method ->
        switch (method) {
          case "requestVote" -> {
            storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(term, SELF));
            events.add("vote in " + term);
            yield RequestVoteReplyProto.newBuilder().setTerm(term).build();
          }
          default -> throw new UnsupportedOperationException(method);
        });
  }

  private interface Answers {
    Object to(String method) throws IOException;
  }

  private static RaftServer server(Answers answers) {
    return standIn(RaftServer.class, method -> method.equals("getId") ? SELF : answers.to(method));
  }

  private static <T> T standIn(Class<T> type, Answers answers) {
    return type.cast(
        Proxy.newProxyInstance(
            DurabilityTest.class.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) -> answers.to(method.getName())));
  }

  private static RequestVoteRequestProto question(RaftPeerId to) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(RaftRpcRequestProto.newBuilder().setReplyId(to.toByteString()))
        .build();
  }
}
