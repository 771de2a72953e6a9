package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestDistribution;
import dev.trivet.store.Directories;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Destroys two of three nodes, and runs the shell blocks of docs/how-to/recover.md. */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
@Tag("exclusive")
final class RecoverIT {
  private static final Duration READY = Duration.ofMinutes(5);
  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\\n(.*?)```");

  @TempDir private Path directory;

  private LocalCluster cluster;
  private TrivetClient client;

  private record Result(int exitCode, String output) {}

  @BeforeEach
  void start() throws IOException, InterruptedException {
    TestDistribution.install(directory);
    cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(READY);
    client = TrivetClient.builder(cluster.endpoints()).deadline(READY).connect();
  }

  @AfterEach
  void stop() {
    if (client != null) {
      client.close();
    }
    cluster.close();
  }

  @Test
  void theSurvivorBecomesAClusterOfThreeAgainAlthoughAnExtentIsLost() throws Exception {
    String page = Files.readString(Path.of("../docs/how-to/recover.md"));
    Iterator<String> blocks =
        BLOCK
            .matcher(
                // The swarm tests run the subsections.
                page.substring(page.indexOf("## Two disks are lost")).replaceAll("(?s)\n##.*", ""))
            .results()
            .map(block -> block.group(1))
            .iterator();
    NodeProcess survivor = cluster.nodes().getFirst();
    List<NodeProcess> others = cluster.nodes().subList(1, 3);
    client.blobs().createBucket("photos");
    putBlob("cat.jpg", 1);
    Path lostExtent = awaitExtents(survivor, 1).getFirst();
    putBlob("kept", 2);
    var _ = awaitExtents(survivor, 2);
    var _ = client.keys().put("key", "value");
    // A linearizable read on the survivor, so that its log has the key.
    cluster.awaitReady(READY);
    String formerId = client.cluster().status().getClusterId();

    for (NodeProcess node : cluster.nodes()) {
      node.kill();
    }
    for (NodeProcess node : others) {
      Directories.deleteTree(node.directory());
    }
    Files.delete(lostExtent);

    String dryRun = succeed(blocks.next(), "");
    Samples.assertShown("how-to/recover.md", "Two disks are lost", dryRun);
    assertThat(dryRun)
        .containsSubsequence(
            "member n1 of cluster " + formerId,
            "last log entry: index ",
            "members to drop: n2, n3",
            "missing extents: 1\nlost blob photos/cat.jpg\ndry run");
    String recover = blocks.next();
    assertThat(run(recover, "yes\n").output()).contains("not confirmed");
    assertThat(succeed(recover, " n1\r\n"))
        .contains("of cluster " + formerId, "n1 is now the only member");

    cluster.startAll();
    await()
        .atMost(READY)
        .ignoreExceptionsInstanceOf(TrivetException.class)
        .until(() -> survivor.isReady() && client.cluster().status().getMembersCount() == 3);
    var _ = succeed(blocks.next(), "");
    Result damaged = run(blocks.next(), "");
    assertThat(damaged.output()).contains("lost blob photos/cat.jpg\nverdict: DAMAGED");
    assertThat(damaged.exitCode()).isEqualTo(7);
    putBlob("cat.jpg", 3);
    assertThat(succeed(blocks.next(), "")).contains("verdict: CLEAN");
    assertThat(succeed("trivet scrub start; trivet scrub status --wait", ""))
        .contains("verdict: CLEAN");

    survivor.kill();
    assertThat(client.cluster().status().getClusterId()).isNotEqualTo(formerId);
    assertThat(succeed("trivet get key", "")).contains("value");
    assertThat(client.keys().put("key", "new").getHeader().getRevision())
        .isGreaterThan(1_000_000_000);
    var _ = succeed("trivet blob cp trivet:photos/kept kept", "");
    assertThat(directory.resolve("kept")).hasBinaryContent(content(2));
  }

  private void putBlob(String key, int seed) throws IOException {
    var _ = client.blobs().put("photos", key, () -> new ByteArrayInputStream(content(seed)));
  }

  private static byte[] content(int seed) {
    byte[] bytes = new byte[200_000];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  private static List<Path> awaitExtents(NodeProcess node, int count) {
    return await()
        .atMost(READY)
        .ignoreExceptions()
        .until(
            () -> {
              try (Stream<Path> files = Files.walk(node.directory().resolve("extents"))) {
                return files.filter(file -> file.toString().endsWith(".extent")).toList();
              }
            },
            files -> files.size() == count);
  }

  private String succeed(String script, String input) throws IOException, InterruptedException {
    Result result = run(script, input);
    assertThat(result.exitCode()).as("%s%s", script, result.output()).isZero();
    return result.output();
  }

  private Result run(String script, String input) throws IOException, InterruptedException {
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-ec", script).directory(directory.toFile());
    Map<String, String> environment = builder.environment();
    environment.put("PATH", directory + ":" + System.getenv("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("DATA_DIR", cluster.nodes().getFirst().directory().toString());
    environment.put("TRIVET_ENDPOINTS", String.join(",", cluster.endpoints()));
    environment.put("TRIVET_TIMEOUT", "120");
    Process process =
        builder
            .redirectInput(Files.writeString(directory.resolve("input"), input).toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      return new Result(process.waitFor(), Files.readString(output));
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroyForcibly();
    }
  }
}
