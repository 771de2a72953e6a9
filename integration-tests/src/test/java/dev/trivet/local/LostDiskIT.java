package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What an operator does for a node that comes back without its disk. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class LostDiskIT {
  private static final Duration READY = Duration.ofMinutes(5);

  @TempDir private static Path folder;
  private static LocalCluster cluster;
  private static TrivetClient client;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = LocalCluster.at(folder, 3, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(READY);
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stop() {
    TestClients.close(client, cluster);
  }

  @Test
  void oneCommandMakesItAVoterAgain() throws Exception {
    NodeProcess lost = cluster.nodes().get(1);
    String before = incarnation(lost, "VOTER");
    loseDisk(lost);

    CommandRun added = run("add", lost.name());

    assertThat(added.code()).as(added.err()).isZero();
    assertThat(added.err()).contains(lost.name() + " has caught up and is being promoted to voter");
    assertThat(incarnation(lost, "VOTER")).isNotEqualTo(before);
  }

  @Test
  void itStaysALearnerWhereThatIsAskedForUntilItIsPromoted() throws Exception {
    NodeProcess lost = cluster.nodes().get(2);
    loseDisk(lost);

    CommandRun added = run("add", "--learner", lost.name());

    assertThat(added.code()).as(added.err()).isZero();
    String learner = incarnation(lost, "LEARNER");
    await().atMost(READY).until(() -> run("promote", lost.name()).code() == 0);
    assertThat(incarnation(lost, "VOTER")).isEqualTo(learner);
  }

  /** Starts the node without its data; returns when it is waiting to join. */
  private static void loseDisk(NodeProcess node) throws IOException, InterruptedException {
    node.kill();
    Directories.deleteTree(node.directory());
    cluster.start(node);
    var _ = incarnation(node, "WAITING");
  }

  /** Of the node of this name that has this role, or will soon. */
  private static String incarnation(NodeProcess node, String role) {
    return await()
        .atMost(READY)
        // Nodes that elect a leader answer late.
        .ignoreExceptionsInstanceOf(TrivetException.class)
        .until(
            () ->
                client.cluster().status().getMembersList().stream()
                    .filter(member -> member.getName().equals(node.name()))
                    .filter(member -> member.getRole().equals(role))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow()
        .getIncarnation();
  }

  private static CommandRun run(String command, String... more) {
    List<String> arguments = new ArrayList<>(List.of("cluster", command));
    arguments.addAll(List.of(more));
    arguments.addAll(List.of("--timeout", "60"));
    arguments.addAll(List.of("--endpoints", String.join(",", cluster.endpoints())));
    return CommandRun.of(arguments.toArray(String[]::new));
  }
}
