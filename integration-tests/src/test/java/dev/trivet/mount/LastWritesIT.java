package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.local.CommandRun;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shutdown of all servers, in which nodes and programs get SIGTERM at the same moment. */
@Tag("system")
final class LastWritesIT {
  private static final String WAITING = "the quorum needs this node";

  @TempDir private Path directory;

  @Test
  void nodesThatStopTogetherServeUntilTheLastMountHasEnded() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    // The limit must not end the wait on a busy machine.
    try (LocalCluster cluster =
        LocalCluster.at(directory, 3, List.of("-Dtrivet.stop-millis=600000"))) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      String endpoints = "--endpoints=" + String.join(",", cluster.endpoints());
      assertThat(CommandRun.of("volume", "create", "v", endpoints).code()).isZero();
      Path files = directory.resolve("files");

      try (MountProcess mount =
          MountProcess.start(cluster, "v", files, directory.resolve("mount.log"))) {
        mount.awaitMounted();
        // Each node must know of the mount.
        for (String endpoint : cluster.endpoints()) {
          assertThat(CommandRun.of("volume", "inspect", "v", "--endpoints", endpoint).code())
              .isZero();
        }
        for (NodeProcess node : cluster.nodes()) {
          ProcessHandle.of(node.pid()).orElseThrow().destroy();
        }
        await().until(() -> countWaiting(cluster) >= 2 || countRunning(cluster) == 0);
        assertThat(countRunning(cluster)).isGreaterThanOrEqualTo(2);

        Files.writeString(
            files.resolve("dump"), "saved", StandardOpenOption.CREATE, StandardOpenOption.SYNC);
        assertThat(mount.stop()).isZero();
      }

      for (NodeProcess node : cluster.nodes()) {
        assertThat(node.awaitEnd()).isZero();
      }
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      Path copy = directory.resolve("copy");
      assertThat(
              CommandRun.of("volume", "files", "cp", "v:/dump", copy.toString(), endpoints).code())
          .isZero();
      assertThat(copy).hasContent("saved");
    }
  }

  private static long countRunning(LocalCluster cluster) {
    return cluster.nodes().stream().filter(NodeProcess::isRunning).count();
  }

  private static int countWaiting(LocalCluster cluster) throws Exception {
    int count = 0;
    for (NodeProcess node : cluster.nodes()) {
      count += Files.readString(node.logFile()).contains(WAITING) ? 1 : 0;
    }
    return count;
  }
}
