package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.Cluster.PATIENCE;
import static dev.trivet.replicate.server.Cluster.command;
import static dev.trivet.replicate.server.Cluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.peer.Member;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.ratis.RaftSettings;
import dev.trivet.replicate.ratis.TornTail;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class SnapshotTest {
  private static final ReplicaTimings SNAPSHOTS_OFTEN =
      new ReplicaTimings(50, 2048, Duration.ofMillis(300));

  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final int MOST_VALUES = 600;

  @TempDir Path folder;

  @Test
  void aFollowerWhoseLogIsPurgedElsewhereComesBackBySnapshotWhileTheClusterServes()
      throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, SNAPSHOTS_OFTEN)) {
      Node leader = cluster.leader();
      Node away = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
      long known = get(leader.replica.propose(command(-1))).index();
      cluster.awaitApplied(known);
      Member member = away.self;
      cluster.stop(away);
      for (int i = 0; i < 170; i++) {
        var _ = get(leader.replica.propose(command(i)));
      }

      Writer writer = Writer.start(leader.replica);
      Node back = cluster.start(member);
      await().atMost(PATIENCE).until(() -> back.restored.get() > 0);
      long during = writer.acknowledged.get();
      await().atMost(PATIENCE).until(() -> writer.acknowledged.get() > during + 20);
      long last = writer.stop();

      cluster.awaitApplied(last);
      assertThat(cluster.nodes)
          .allSatisfy(
              node -> assertThat(node.store.stateHash()).isEqualTo(leader.store.stateHash()));
      assertThat(get(back.replica.readBarrier())).isGreaterThanOrEqualTo(last);
      assertThat(cluster.nodes).allSatisfy(node -> assertThat(node.fatal).isEmpty());
    }
  }

  /** The snapshot was in place, and the log before it was not yet given up. */
  @Test
  void aNodeKilledWhileInstallingASnapshotResumesAfterIt() throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, SNAPSHOTS_OFTEN)) {
      Node leader = cluster.leader();
      Node away = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
      cluster.awaitApplied(get(leader.replica.propose(command(-1))).index());
      Member member = away.self;
      cluster.stop(away);
      for (int i = 0; i < 170; i++) {
        var _ = get(leader.replica.propose(command(i)));
      }
      Path taken = newestCheckpoint(cluster.folderOf(leader.self));
      copy(taken, checkpoints(cluster.folderOf(member)).resolve(taken.getFileName()));
      // A new leader first probes its followers' positions, and sends no snapshot if entries
      // suffice.
      cluster.stop(leader);
      var _ = cluster.start(leader.self);
      Node next = cluster.leader();

      Node back = cluster.start(member);

      cluster.awaitApplied(get(next.replica.propose(command(-2))).index());
      assertThat(back.store.stateHash()).isEqualTo(next.store.stateHash());
    }
  }

  /** A node that cannot write the first bytes of a new segment leaves it without any. */
  @Test
  void aNodeStartsFromItsSnapshotWhenTheLogEndsInASegmentWithoutAByte() throws Exception {
    try (Cluster cluster = Cluster.of(1, folder, SNAPSHOTS_OFTEN)) {
      Node node = cluster.leader();
      long last = 0;
      for (int i = 0; i < 60; i++) {
        last = get(node.replica.propose(command(i))).index();
      }
      cluster.stop(node);
      Path data = cluster.folderOf(node.self);
      Files.move(data.resolve("store"), data.resolve("gone"));
      Files.createFile(
          checkpoints(data).resolveSibling("current").resolve(TornTail.OPEN_SEGMENT + (last + 1)));

      var _ = cluster.start(node.self);

      Node back = cluster.leader();
      cluster.awaitApplied(last);
      assertThat(back.store.applied().index()).isGreaterThanOrEqualTo(last);
    }
  }

  /** After a kill a replay begins at the last snapshot, and half a gigabyte may lie behind it. */
  @Test
  void aReplayLeavesNoSegmentsOnTheHeapThatItIsDoneWith() throws Exception {
    ReplicaTimings snapshotsSeldom = new ReplicaTimings(100_000, 2048, Duration.ofMillis(300));
    try (Cluster cluster = Cluster.of(3, folder, snapshotsSeldom)) {
      Node leader = cluster.leader();
      Node away = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
      Command large =
          Command.newBuilder()
              .setPut(PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[1_000])))
              .build();
      long last = 0;
      for (int i = 0; i < 60; i++) {
        last = get(leader.replica.propose(large)).index();
      }
      cluster.awaitApplied(last);
      cluster.stop(away);
      Directories.deleteTree(checkpoints(cluster.folderOf(away.self)));
      assertThat(closedSegments(cluster.folderOf(away.self))).isGreaterThan(10);

      Node back = cluster.start(away.self);

      cluster.awaitApplied(get(leader.replica.propose(command(-1))).index());
      await().atMost(PATIENCE).until(() -> segmentsOnHeap(back) <= 4);
    }
  }

  private static long closedSegments(Path node) throws IOException {
    try (var files = Files.list(checkpoints(node).resolveSibling("current"))) {
      return files.filter(each -> each.getFileName().toString().matches("log_\\d+-\\d+")).count();
    }
  }

  private static long segmentsOnHeap(Node node) throws ReflectiveOperationException {
    Object log = node.division().getRaftLog();
    Method segments = log.getClass().getDeclaredMethod("getRaftLogCache");
    segments.setAccessible(true);
    Object cache = segments.invoke(log);
    Method count = cache.getClass().getDeclaredMethod("getCachedSegmentNum");
    count.setAccessible(true);
    return (Long) count.invoke(cache);
  }

  private static Path checkpoints(Path node) throws IOException {
    try (var groups = Files.list(node.resolve("raft"))) {
      return groups.findFirst().orElseThrow().resolve("sm");
    }
  }

  private static Path newestCheckpoint(Path node) throws IOException {
    try (var all = Files.list(checkpoints(node))) {
      return all.filter(each -> each.getFileName().toString().startsWith("checkpoint."))
          .max(Comparator.comparingLong(SnapshotTest::index))
          .orElseThrow();
    }
  }

  private static long index(Path checkpoint) {
    String name = checkpoint.getFileName().toString();
    return Long.parseLong(name.substring(name.indexOf('_') + 1));
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (var files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Test
  void aSnapshotWithFilesLargerThanAMessageArrivesAtANewMember() throws Exception {
    try (Cluster cluster = Cluster.of(1, folder, new ReplicaTimings(40, 4 << 20, SECOND))) {
      Node leader = cluster.leader();
      byte[] value = new byte[1 << 20];
      Random random = new Random(1);
      Path raft = cluster.folderOf(leader.self).resolve("raft");
      // RocksDB merges files when it likes: until there is one that no message of Raft's can hold.
      for (int i = 0; largestFile(raft, "checkpoint") <= 2 * RaftSettings.MAX_ENTRY_BYTES; i++) {
        assertThat(i).isLessThan(MOST_VALUES);
        random.nextBytes(value);
        var _ = get(leader.replica.propose(put("k" + i % 100, value)));
      }
      Node joiner = cluster.newcomer("n9", leader);

      get(leader.replica.add("n9"));

      await().atMost(PATIENCE).until(() -> joiner.restored.get() > 0);
      Committed last = get(leader.replica.propose(command(-1)));
      cluster.awaitApplied(last.index());
      assertThat(joiner.store.stateHash()).isEqualTo(leader.store.stateHash());
      assertThat(cluster.nodes).allSatisfy(node -> assertThat(node.fatal).isEmpty());
    }
  }

  @Test
  void aSnapshotIsTakenWhenMuchLogHasGatheredThoughInFewEntries() throws Exception {
    ReplicaTimings replicaTimings = new ReplicaTimings(1_000_000, 8 << 20, 1 << 20, SECOND, SECOND);
    try (Cluster cluster = Cluster.of(1, folder, replicaTimings)) {
      Node node = cluster.leader();
      Path raft = cluster.folderOf(node.self).resolve("raft");
      byte[] value = new byte[1 << 20];

      for (int i = 0; i < 9; i++) {
        var _ = get(node.replica.propose(put("k" + i, value)));
      }

      await().atMost(PATIENCE).until(() -> largestFile(raft, "checkpoint") > 0);
    }
  }

  @Test
  void aFollowerCatchesUpFromTheLogAcrossASnapshotUnlessItMissedTooManyBytes() throws Exception {
    // Each small entry counts for 4 KiB: a snapshot after 256 of them, and 2 MiB retained.
    ReplicaTimings byBytes = new ReplicaTimings(0, 1 << 20, 16 << 10, SECOND, SECOND);
    try (Cluster cluster = Cluster.of(3, folder, byBytes)) {
      Node leader = cluster.leader();
      Node away = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();

      Node back = missEntries(cluster, away, 1 << 10);
      assertThat(back.restored).hasValue(0);

      assertThat(missEntries(cluster, back, 16 << 10).restored).hasValue(1);
      assertThat(cluster.nodes).allSatisfy(node -> assertThat(node.fatal).isEmpty());
    }
  }

  /** Stops a follower while 400 values are written, and returns it restarted and caught up. */
  private static Node missEntries(Cluster cluster, Node follower, int valueBytes) throws Exception {
    cluster.awaitApplied(get(cluster.leader().replica.propose(command(0))).index());
    cluster.stop(follower);
    Node leader = cluster.leader();
    long last = 0;
    for (int i = 0; i < 400; i++) {
      last = get(leader.replica.propose(put("k", new byte[valueBytes]))).index();
    }
    Path raft = cluster.folderOf(leader.self).resolve("raft");
    await().atMost(PATIENCE).until(() -> largestFile(raft, "checkpoint") > 0);
    Node back = cluster.start(follower.self);
    cluster.awaitApplied(last);
    return back;
  }

  /** Each snapshot is sent so slowly that the next one is due when it has arrived. */
  @Test
  void aNewMemberCatchesUpWhileMuchIsWritten() throws Exception {
    AtomicReference<Writer> busy = new AtomicReference<>();
    BooleanSupplier waits =
        () -> {
          awaitWrites(busy.get());
          return false;
        };
    ReplicaTimings replicaTimings = new ReplicaTimings(500, 2048, Duration.ofMillis(300));
    try (Cluster cluster =
        Cluster.of(1, folder, replicaTimings, way -> CallGate.ofSnapshots(way, waits))) {
      Node leader = cluster.leader();
      Writer writer = Writer.start(leader.replica);
      busy.set(writer);
      awaitWrites(writer);
      Node joiner = cluster.newcomer("n9", leader);

      get(leader.replica.add("n9"));

      await().atMost(PATIENCE).until(() -> joiner.restored.get() > 0);
      cluster.awaitApplied(writer.stop());
    }
  }

  /** More than come between two snapshots. */
  private static void awaitWrites(Writer writer) {
    long before = writer.acknowledged.get();
    await().atMost(PATIENCE).until(() -> writer.acknowledged.get() > before + 600);
  }

  @Test
  void aNewMemberThatRejectsTheFirstSnapshotsGetsALaterOne() throws Exception {
    AtomicInteger refusals = new AtomicInteger(2);
    BooleanSupplier refuses = () -> refusals.getAndUpdate(count -> Math.max(0, count - 1)) > 0;
    try (Cluster cluster =
        Cluster.of(1, folder, SNAPSHOTS_OFTEN, way -> CallGate.ofSnapshots(way, refuses))) {
      Node leader = cluster.leader();
      for (int i = 0; i < 170; i++) {
        var _ = get(leader.replica.propose(command(i)));
      }
      Node joiner = cluster.newcomer("n9", leader);

      get(leader.replica.add("n9"));

      assertThat(refusals).hasValue(0);
      await().atMost(PATIENCE).until(() -> joiner.restored.get() > 0);
      cluster.awaitApplied(get(leader.replica.propose(command(-1))).index());
      assertThat(joiner.store.stateHash()).isEqualTo(leader.store.stateHash());
    }
  }

  /** With concurrent writes, it would soon lag enough to be checked again. */
  @Test
  void aFollowerThatMissedTheFirstSnapshotsGetsALaterOneWithoutWrites() throws Exception {
    AtomicInteger refusals = new AtomicInteger();
    BooleanSupplier refuses = () -> refusals.getAndUpdate(count -> Math.max(0, count - 1)) > 0;
    try (Cluster cluster =
        Cluster.of(3, folder, SNAPSHOTS_OFTEN, way -> CallGate.ofSnapshots(way, refuses))) {
      Node leader = cluster.leader();
      Node away = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
      cluster.awaitApplied(get(leader.replica.propose(command(-1))).index());
      Member member = away.self;
      cluster.stop(away);
      long last = 0;
      for (int i = 0; i < 170; i++) {
        last = get(leader.replica.propose(command(i))).index();
      }

      refusals.set(2);
      Node back = cluster.start(member);

      cluster.awaitApplied(last);
      assertThat(refusals).hasValue(0);
      assertThat(back.store.stateHash()).isEqualTo(leader.store.stateHash());
    }
  }

  private static Command put(String key, byte[] value) {
    return Command.newBuilder()
        .setPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value)))
        .build();
  }

  private static long largestFile(Path raft, String below) throws IOException {
    try (var files = Files.walk(raft)) {
      return files
          .filter(file -> file.toString().contains(below) && Files.isRegularFile(file))
          .mapToLong(file -> file.toFile().length())
          .max()
          .orElse(0);
    } catch (NoSuchFileException | UncheckedIOException _) {
      // A snapshot was just put in place, or removed.
      return 0;
    }
  }

  @Test
  void aNodeThatJoinsBySnapshotKnowsTheMembersAfterARestart() throws Exception {
    try (Cluster cluster = Cluster.of(1, folder, SNAPSHOTS_OFTEN)) {
      Node leader = cluster.leader();
      for (int i = 0; i < 170; i++) {
        var _ = get(leader.replica.propose(command(i)));
      }
      Node joiner = cluster.newcomer("n9", leader);

      get(leader.replica.add("n9"));
      get(leader.replica.promote("n9"));
      await().atMost(PATIENCE).until(() -> joiner.restored.get() > 0);
      List<Member> members = leader.replica.members();
      Member member = joiner.self;
      cluster.stop(joiner);
      Node again = cluster.start(member);

      // One of two voters was down, so the leader may step down at any time until the next
      // election.
      Committed settled =
          await()
              .atMost(PATIENCE)
              .ignoreException(ExecutionException.class)
              .until(() -> get(cluster.leader().replica.propose(command(-1))), _ -> true);
      cluster.awaitApplied(settled.index());
      assertThat(again.replica.members()).isEqualTo(members);
      assertThat(again.store.stateHash()).isEqualTo(leader.store.stateHash());
    }
  }
}
