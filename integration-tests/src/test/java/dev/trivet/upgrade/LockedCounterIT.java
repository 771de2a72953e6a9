package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.MountProcess;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A counter under a lock and a common log stay exact on three nodes and three kernel mounts. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class LockedCounterIT {
  private static final String VOLUME = "counter";

  /** Of the nodes, and of the mounts. */
  private static final String[] NAMES = {"n1", "n2", "n3"};

  private final Version current = Version.current();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @BeforeEach
  void requireMounts() throws IOException {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
  }

  /** No mount may be fenced, and the programs never call fsync. */
  @Test
  void throughAnUpgradeOfNodesAndMountsAndAKilledLeader() throws Exception {
    Version released = Version.released(Release.V0_7, directory);
    try (Nodes nodes = newNodes();
        TrivetClient client = connect(nodes);
        LockedCounter counter = new LockedCounter(directory, VOLUME, /* syncs= */ false)) {
      for (String name : NAMES) {
        nodes.start(name, released);
      }
      createVolume(nodes, client);
      counter.start("n1", released, nodes.endpoints());
      counter.start("n2", current, nodes.endpoints());
      counter.start("n3", current, nodes.endpoints());
      counter.awaitProgress(NAMES);

      for (String name : NAMES) {
        nodes.restart(name, current);
        counter.awaitProgress(NAMES);
      }
      assertThat(client.settings().finalizeUpgrade().getPreviousLevel())
          .isEqualTo(Release.V0_7.featureLevel);
      counter.awaitProgress(NAMES);

      counter.stop("n1");
      counter.start("n1", current, nodes.endpoints());
      counter.awaitProgress(NAMES);
      assertThat(requestsForLocksInMemory(nodes)).isPositive();

      nodes.get(client.cluster().status().getLeader()).kill();
      counter.awaitProgress(NAMES);
      counter.start("old", released, nodes.endpoints());
      counter.awaitProgress("n1", "n2", "n3", "old");

      counter.finishAndVerify(0);
    }
  }

  /** Two mounts always reach only a follower, and a paused node cuts its own mount off. */
  @Test
  void whileEachMountReachesOnlyOneNode() throws Exception {
    try (Nodes nodes = newNodes();
        TrivetClient client = connect(nodes);
        LockedCounter counter = new LockedCounter(directory, VOLUME, /* syncs= */ true)) {
      for (String name : NAMES) {
        nodes.startWithWrongAddress(name, current);
      }
      createVolume(nodes, client);
      for (String name : NAMES) {
        counter.start(name, current, List.of(nodes.get(name).endpoint()));
      }
      for (String leader : List.of("n2", "n1")) {
        RollingUpgradeIT.makeLeader(client, leader);
        counter.awaitProgress(NAMES);
      }
      assertThat(requestsForLocksInMemory(nodes.get("n2"))).isPositive();
      assertThat(requestsForLocksInMemory(nodes.get("n3"))).isPositive();

      nodes.get("n1").pause();
      counter.awaitProgress("n2", "n3");
      nodes.get("n1").resume();
      counter.awaitFenced("n1");
      counter.start("n1", current, List.of(nodes.get("n1").endpoint()));
      counter.awaitProgress(NAMES);
      counter.kill("n2");
      counter.awaitProgress("n1", "n3");

      counter.finishAndVerify(2);
      nodes.assertAllRunning();
    }
  }

  private Nodes newNodes() {
    Map<String, NodeProcess.Addresses> addresses = new TreeMap<>();
    List.of(NAMES).forEach(name -> addresses.put(name, NodeProcess.Addresses.free()));
    return new Nodes(directory, addresses);
  }

  private static TrivetClient connect(Nodes nodes) {
    return TrivetClient.builder(nodes.endpoints()).deadline(Nodes.LIMIT).connect();
  }

  private static void createVolume(Nodes nodes, TrivetClient client) {
    nodes.awaitReady();
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder().setName(VOLUME).setShared(true).setIfAbsent(true);
    request.setSharing(Sharing.SHARING_DELEGATED);
    await()
        .ignoreException(TrivetException.class)
        .until(() -> client.volumes().create(request.build()).getShared());
  }

  private static long requestsForLocksInMemory(Nodes nodes) throws IOException {
    long sum = 0;
    for (String name : NAMES) {
      sum += requestsForLocksInMemory(nodes.get(name));
    }
    return sum;
  }

  private static long requestsForLocksInMemory(NodeProcess node) throws IOException {
    URI metrics = URI.create("http://" + node.endpoint() + "/metrics");
    try (InputStream page = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("trivet_framed_requests_total{type=\"request_locks\"}"))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf(' ') + 1)))
          .sum();
    }
  }
}
