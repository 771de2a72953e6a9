package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.files.content.OpenFile;
import dev.trivet.local.CommandRun;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.store.Directories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees and does when two of three nodes have lost their journal segments. */
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
final class BlockedJournalIT {
  private static final Duration READY = Duration.ofMinutes(3);
  private static final String VOLUME = "orders";
  private static final String PASSWORD = "secret";

  private final LocalCluster cluster;
  private final Path passwordFile;

  BlockedJournalIT(@TempDir Path directory) throws IOException {
    cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1"));
    passwordFile = Files.writeString(directory.resolve("password"), PASSWORD);
  }

  @AfterEach
  void stopCluster() {
    cluster.close();
  }

  @Test
  void theVolumeIsBlockedAndReportedUntilRootAcceptsWhatTheThirdNodeHas() throws Exception {
    cluster.startAll();
    cluster.awaitReady(READY);
    try (TrivetClient root =
        TestClients.builder(cluster.endpoints()).user("root", PASSWORD).connect()) {
      root.access().addUser("root", PASSWORD);
      root.access().addUser("guest", PASSWORD);
      root.access().grantRole("root", "root");
      root.access().enable();
      var _ = root.volumes().create(VOLUME, 0, false);

      byte[] acknowledged;
      try (TestMount mount = mount(root)) {
        acknowledged = syncToTheJournal(mount);
        mount.session().fence();
        crashAndLoseTwoJournals();

        assertReported();
        assertOnlyRootClosesItAndOnlyWithTheOption();
        assertThat(root.cluster().auditEntries().toString())
            .containsPattern("Admin/CloseJournal result=OK .*orders.*accept_loss=true");
        mount.crash();
      }

      try (TestMount next = mount(root)) {
        assertThat(next.content("log")).isEqualTo(acknowledged);
      }
      await().untilAsserted(() -> assertThat(metrics()).doesNotContain("journal_blocked\"} 2"));
      assertThat(metrics())
          .contains("trivet_journal_incomplete_total 1", "trivet_journals{state=\"sealed\"} 0");
    }
  }

  /** Goes on until several fsyncs have returned without a commit. */
  private byte[] syncToTheJournal(TestMount mount) throws InterruptedException {
    OpenFile file = mount.create("log");
    ByteArrayOutputStream synced = new ByteArrayOutputStream();
    Runnable append =
        () -> {
          byte[] next = {(byte) synced.size()};
          mount.write(file, synced.size(), next);
          mount.state.files().sync(file);
          synced.writeBytes(next);
        };
    NodeProcess last = cluster.nodes().getLast();
    repeat(append, () -> !metrics(last.endpoint()).contains("trivet_journal_appends_total 0"));
    // Of two running holders, both have every acknowledged entry.
    last.kill();
    mount.state.changes().drain();
    repeat(append, () -> mount.state.changes().uncommittedEntries() >= 5);

    assertThat(fsyncs(mount, "journal")).isGreaterThanOrEqualTo(5);
    assertThat(fsyncs(mount, "raft")).isGreaterThanOrEqualTo(7);
    assertThat(fsyncs(mount, "journal") + fsyncs(mount, "raft")).isLessThanOrEqualTo(synced.size());
    return synced.toByteArray();
  }

  private static void repeat(Runnable step, Callable<Boolean> isDone) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          step.run();
          return isDone.call();
        });
  }

  private static long fsyncs(TestMount mount, String path) {
    return MetricsPage.render(List.of(page -> mount.session().syncs().addTo(page, VOLUME)))
        .lines()
        .filter(line -> line.contains("path=\"" + path))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
        .sum();
  }

  private void crashAndLoseTwoJournals() throws IOException, InterruptedException {
    for (NodeProcess node : cluster.nodes()) {
      node.kill();
    }
    for (NodeProcess node : cluster.nodes().subList(1, 3)) {
      Directories.deleteTree(node.directory().resolve("journal"));
    }
    cluster.startAll();
    cluster.awaitReady(READY);
  }

  private void assertReported() throws IOException {
    for (String endpoint : cluster.endpoints()) {
      await()
          .atMost(READY)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() ->
              assertThat(metrics(endpoint))
                  .contains("trivet_verdict_finding{finding=\"journal_blocked\"} 2"));
    }
    assertThat(metrics()).contains("trivet_journals{state=\"sealed\"} 1").doesNotContain(VOLUME);
    CommandRun doctor = run("root", "doctor");
    assertThat(doctor.code()).isEqualTo(7);
    assertThat(doctor.out()).contains("trivet volume close-journal orders");
    assertThat(run("guest", "cluster status").out())
        .contains("The journal of a volume cannot be closed")
        .doesNotContain(VOLUME);
  }

  private void assertOnlyRootClosesItAndOnlyWithTheOption() {
    String close = "volume close-journal orders";
    String snapshot = "volume snapshot create orders first";
    assertThat(run("guest", close + " --accept-loss").err()).contains("permission denied");
    CommandRun explained = run("root", close);
    assertThat(explained.code()).isEqualTo(3);
    assertThat(explained.err()).contains("can lose the last fsyncs", "--accept-loss");
    assertThat(run("root", snapshot + " --timeout=10").code()).isIn(4, 5);

    assertThat(run("root", close + " --accept-loss").out()).startsWith("closed the journal");

    assertThat(run("root", close + " --accept-loss").out()).contains("nothing was changed");
    assertThat(run("root", "volume snapshot create orders second").code()).isZero();
  }

  private CommandRun run(String user, String command) {
    List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
    arguments.add("--endpoints=" + String.join(",", cluster.endpoints()));
    arguments.addAll(List.of("--user=" + user, "--password-file=" + passwordFile));
    return CommandRun.of(arguments.toArray(String[]::new));
  }

  private String metrics() throws IOException {
    StringBuilder all = new StringBuilder();
    for (String endpoint : cluster.endpoints()) {
      all.append(metrics(endpoint));
    }
    return all.toString();
  }

  private static String metrics(String endpoint) throws IOException {
    try (InputStream page = URI.create("http://" + endpoint + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static TestMount mount(TrivetClient client) {
    return TestMount.framed(client, VOLUME, TestMount.settings(1 << 20, TestMount.NEVER));
  }
}
