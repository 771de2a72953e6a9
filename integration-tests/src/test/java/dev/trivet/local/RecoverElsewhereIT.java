package dev.trivet.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.NodeProcess.Addresses;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A surviving data directory is moved to a server with other addresses. */
@Timeout(600)
@Tag("long")
final class RecoverElsewhereIT {
  private static final Duration READY = Duration.ofMinutes(3);
  private static final List<String> FLAGS = List.of("-XX:TieredStopAtLevel=1");

  @TempDir private Path directory;

  @Test
  void aRescuedDiskServesAndTakesMembersAtItsNewAddresses() throws Exception {
    byte[] content = new byte[200_000];
    new Random(1).nextBytes(content);
    Path data = directory.resolve("rescued");
    // Of two members, both have every acknowledged write.
    try (LocalCluster old = LocalCluster.at(directory.resolve("old"), 2, FLAGS)) {
      old.startAll();
      old.awaitReady(READY);
      try (TrivetClient client = TestClients.connect(old.endpoints())) {
        client.blobs().createBucket("photos");
        var _ = client.blobs().put("photos", "cat", () -> new ByteArrayInputStream(content));
      }
      NodeProcess survivor = old.nodes().getFirst();
      for (NodeProcess node : old.nodes()) {
        node.kill();
      }
      Files.move(survivor.directory(), data);
    }
    Addresses moved = Addresses.free();
    String options =
        "--raft %s --peer %s --client %s".formatted(moved.raft(), moved.peer(), moved.client());
    NodeProcess first = new NodeProcess("n1", data, moved, List.of());
    NodeProcess second =
        new NodeProcess("n2", directory.resolve("new"), Addresses.free(), List.of());

    try (LocalCluster cluster = LocalCluster.of(List.of(first, second), FLAGS)) {
      cluster.start(first);
      await().atMost(READY).until(() -> !first.isRunning());
      assertThat(Files.readString(first.logFile()))
          .contains("was started with '--name n1 " + options, "'trivet cluster recover' takes")
          .doesNotContain("Member[");
      assertThat(recover(cluster, data, "--client http://" + moved.client(), 2))
          .contains("--client must be HOST:PORT");
      assertThat(recover(cluster, data, options, 0)).contains("Start it with '" + options + "'");

      cluster.startAll();
      await().atMost(READY).until(first::isReady);
      assertThat(recover(cluster, data, options, 1)).contains("in use", "next: stop the node");
      await()
          .atMost(READY)
          .until(() ->
              CommandRun.of("cluster", "add", "n2", "--endpoints", moved.client()).code() == 0);
      cluster.awaitReady(READY);

      try (TrivetClient client = TestClients.connect(List.of(second.endpoint()))) {
        ByteArrayOutputStream read = new ByteArrayOutputStream();
        var _ = client.blobs().get("photos", "cat", read);
        assertThat(read.toByteArray()).isEqualTo(content);
        assertThat(client.cluster().status().toString()).contains(moved.client());
      }
    }
  }

  private static String recover(LocalCluster cluster, Path data, String options, int exitCode)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(cluster.java());
    command.addAll(List.of("cluster", "recover", "--yes", "--data-dir", data.toString()));
    command.addAll(List.of(options.split(" ")));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }
}
