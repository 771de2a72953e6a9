package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.Cluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.replicate.ratis.RaftFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UnwrittenTermTest {
  @Test
  void aNodeThatCannotWriteANewTermEndsInsteadOfWaitingForALeader(@TempDir Path folder)
      throws Exception {
    try (Cluster cluster = Cluster.of(3, folder, Cluster.PACE)) {
      Node leader = cluster.leader();
      Node broken = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
      Path file = RaftFiles.logs(cluster.folderOf(broken.self)).getFirst().resolve(RaftFiles.VOTE);
      // A rename onto a non-empty directory fails.
      Files.delete(file);
      Files.createDirectories(file.resolve("in the way"));

      cluster.stop(leader);

      await().atMost(PATIENCE).until(() -> !broken.fatal.isEmpty());
      assertThat(broken.fatal.element()).hasMessageContaining("could not be written");
      Node other = cluster.nodes.stream().filter(node -> node != broken).findFirst().orElseThrow();
      assertThat(other.fatal).isEmpty();
    }
  }
}
