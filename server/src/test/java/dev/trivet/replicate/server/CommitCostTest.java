package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.state.cluster.FeatureLevel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import jdk.jfr.consumer.RecordingStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what the commits of one client cost a warm cluster. */
@Tag("slow")
final class CommitCostTest {
  private static final int COMMITS = 500;
  private static final String FSYNC = "jdk.FileForce";

  @TempDir Path directory;

  private final Queue<Path> syncedFiles = new ConcurrentLinkedQueue<>();
  private int commands;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCommitTakesOneFsyncOnEachNodeAndNoGrpcMessage(boolean isAtLeader) throws Exception {
    // A long timeout, so that a busy machine causes no election.
    try (Cluster cluster = Cluster.of(3, directory, ReplicaTimings.DEFAULT, Duration.ofSeconds(3));
        RecordingStream fsyncs = recordFsyncs()) {
      Node leader = cluster.leader();
      Node entry =
          cluster.nodes.stream().filter(node -> node.equals(leader) == isAtLeader).findAny().get();
      var _ = Cluster.get(entry.replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)));
      await().until(() -> grpcMessagesFor(cluster, entry, 20) == 0);
      fsyncs.startAsync();

      long messages = grpcMessagesFor(cluster, entry, COMMITS);
      fsyncs.stop();

      assertThat(messages).isLessThanOrEqualTo(COMMITS / 10);
      for (Node node : cluster.nodes) {
        Path own = cluster.folderOf(node.self);
        assertThat(syncedFiles.stream().filter(file -> file.startsWith(own)).count())
            .isBetween(node.equals(leader) ? COMMITS : 1L, COMMITS * 11L / 10);
      }
    }
  }

  @Test
  void theMarkOfTheLastCommitIsSyncedOnceTheLogIsIdle() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory, Cluster.PACE);
        RecordingStream fsyncs = recordFsyncs()) {
      Node node = cluster.leader();
      var _ = Cluster.get(node.replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)));
      var _ = grpcMessagesFor(cluster, node, 2);
      fsyncs.startAsync();

      var _ = grpcMessagesFor(cluster, node, 1);

      await()
          .until(() ->
              syncedFiles.stream()
                  .dropWhile(file -> file.endsWith("synced"))
                  .anyMatch(file -> file.endsWith("synced")));
    }
  }

  private RecordingStream recordFsyncs() {
    RecordingStream fsyncs = new RecordingStream();
    fsyncs.enable(FSYNC).withoutThreshold().withoutStackTrace();
    fsyncs.onEvent(FSYNC, event -> syncedFiles.add(Path.of(event.getString("path"))));
    return fsyncs;
  }

  /** Makes commits one after another, and counts each request with its response. */
  private long grpcMessagesFor(Cluster cluster, Node entry, int commits) throws Exception {
    cluster.nodes.forEach(node -> node.grpc.requests.reset());
    for (int i = 0; i < commits; i++) {
      var _ = Cluster.get(entry.replica.propose(Cluster.command(commands++)));
    }
    return 2 * cluster.nodes.stream().mapToLong(node -> node.grpc.requests.sum()).sum();
  }
}
