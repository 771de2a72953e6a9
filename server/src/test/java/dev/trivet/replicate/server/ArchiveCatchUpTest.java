package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.Cluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.peer.Member;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.ratis.RaftFiles;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower returns after Ratis has purged the entries that it lacks. */
final class ArchiveCatchUpTest {
  private static final ReplicaTimings TIMINGS =
      new ReplicaTimings(0, 128 << 10, 32 << 10, Duration.ofMillis(300), Duration.ofSeconds(30));

  private final Random random = new Random(1);
  @TempDir Path folder;

  @Test
  @Tag("system")
  void itCatchesUpFromTheArchiveOfARestartedLeaderWhichThenDropsIt() throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, TIMINGS)) {
      Member away = leaveBehind(cluster, 4);
      for (Node node : List.copyOf(cluster.nodes)) {
        cluster.stop(node);
        var _ = cluster.start(node.self);
      }

      assertThat(snapshotsToCatchUp(cluster, away)).isZero();

      await()
          .until(() -> {
            write(cluster.leader(), 32);
            return archived(cluster).isEmpty();
          });
    }
  }

  @Test
  @Tag("long")
  void itGetsASnapshotIfTheStoreIsSmallerThanTheLogThatItMissed() throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, TIMINGS)) {
      Member away = leaveBehind(cluster, 0);
      write(cluster.leader(), 200);

      assertThat(snapshotsToCatchUp(cluster, away)).isPositive();
    }
  }

  @Test
  @Tag("long")
  void itGetsASnapshotIfTheArchiveIsDamaged() throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, TIMINGS)) {
      Member away = leaveBehind(cluster, 4);
      assertThat(archived(cluster)).isNotEmpty();
      for (File segment : archived(cluster)) {
        byte[] bytes = Files.readAllBytes(segment.toPath());
        bytes[bytes.length / 2] ^= 1;
        // A new file, because Ratis may not have unlinked its own name yet.
        Path damaged = Files.write(folder.resolve("damaged"), bytes);
        Files.move(damaged, segment.toPath(), StandardCopyOption.ATOMIC_MOVE);
      }

      assertThat(snapshotsToCatchUp(cluster, away)).isPositive();
    }
  }

  @Test
  @Tag("system")
  void aLongTransferNeitherKeepsTheLogOnTheHeapNorIsRepeated() throws Exception {
    try (Cluster cluster = Cluster.of(1, folder, TIMINGS)) {
      Node leader = cluster.leader();
      fill(leader, 4);
      await().until(() -> leader.division().getStateMachine().getLatestSnapshot() != null);
      Node added = cluster.newcomer("n1", leader);
      Path arrivals = RaftFiles.group(cluster.folderOf(added.self), Node.CLUSTER).resolve("tmp");
      CompletableFuture<Void> addition;
      // The last chunk waits for this lock.
      synchronized (added.division().getStateMachine().getStateMachineStorage()) {
        addition = leader.replica.add("n1");
        await().until(() -> Files.exists(arrivals));
        writeUntilPurged(leader, List.of(leader));
      }
      get(addition);

      cluster.awaitApplied(leader.store.applied().index());
      assertThat(added.store.stateHash()).isEqualTo(leader.store.stateHash());
      assertThat(added.restored).hasValue(1);
    }
  }

  private void fill(Node leader, int storeMebibytes) throws Exception {
    for (int i = 0; i < storeMebibytes; i++) {
      PutRequest.Builder put = PutRequest.newBuilder().setKey(bytes(8)).setValue(bytes(1 << 20));
      var _ = get(leader.replica.propose(Command.newBuilder().setPut(put).build()));
    }
  }

  /** Fills the store, stops a follower, and writes until the others have purged what it lacks. */
  private Member leaveBehind(Cluster cluster, int storeMebibytes) throws Exception {
    Node leader = cluster.leader();
    fill(leader, storeMebibytes);
    cluster.awaitApplied(leader.store.applied().index());
    Node away = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
    cluster.stop(away);
    writeUntilPurged(leader, cluster.nodes);
    return away.self;
  }

  private void writeUntilPurged(Node leader, List<Node> nodes) {
    long known = leader.store.applied().index();
    await()
        .until(() -> {
          write(leader, 64);
          return nodes.stream()
              .allMatch(node -> node.division().getRaftLog().getStartIndex() > known + 30);
        });
  }

  private int snapshotsToCatchUp(Cluster cluster, Member away) throws Exception {
    Node leader = cluster.leader();
    Node back = cluster.start(away);
    write(leader, 40);
    cluster.awaitApplied(leader.store.applied().index());
    await().until(() -> back.replica.appliedIndex() >= leader.store.applied().index());
    assertThat(back.store.stateHash()).isEqualTo(leader.store.stateHash());
    assertThat(cluster.nodes).allSatisfy(node -> assertThat(node.fatal).isEmpty());
    return back.restored.get();
  }

  /** Entries that are large in the log and small in the store, which compresses them. */
  private void write(Node leader, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      PutRequest.Builder put =
          PutRequest.newBuilder().setKey(bytes(8)).setValue(ByteString.copyFrom(new byte[4000]));
      var _ = get(leader.replica.propose(Command.newBuilder().setPut(put).build()));
    }
  }

  private ByteString bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static List<File> archived(Cluster cluster) {
    return cluster.nodes.stream()
        .map(node -> RaftFiles.group(cluster.folderOf(node.self), Node.CLUSTER).resolve("archive"))
        .flatMap(archive -> Stream.ofNullable(archive.toFile().listFiles()))
        .flatMap(Arrays::stream)
        .toList();
  }
}
