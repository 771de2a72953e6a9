package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.files.content.OpenFile;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.ListVolumesRequest;
import dev.trivet.proto.api.VolumesGrpc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults of one node that must cost neither an fsync nor a mount. */
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class JournalFaultsIT {
  private static final Duration READY = Duration.ofMinutes(3);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path directory;

  private static LocalCluster cluster;
  private static TrivetClient client;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(READY);
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stopCluster() {
    client.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0x01, 0xff})
  void aDamagedLastRecordIsReplayedFromTheNodeThatStartsLast(int flippedBits) throws Exception {
    List<NodeProcess> nodes = cluster.nodes();
    String volume = client.volumes().create("damage-" + flippedBits, 0, false).getName();
    String last = "the last record of " + volume;
    nodes.get(2).kill();
    try (TestMount mount = mount(volume)) {
      OpenFile file = mount.create("log");
      AtomicInteger count = new AtomicInteger();
      await()
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            mount.write(file, 0, (last + count.incrementAndGet()).getBytes(StandardCharsets.UTF_8));
            mount.state.files().sync(file);
            return mount.state.changes().uncommittedEntries() >= 5;
          });
      mount.session().fence();
      nodes.get(0).kill();
      nodes.get(1).kill();
      damage(nodes.get(0).directory().resolve("journal/segment-0"), last + count, flippedBits);
      cluster.start(nodes.get(0));
      cluster.start(nodes.get(2));
      await().atMost(READY).until(nodes.get(2)::isReady);

      CompletableFuture<Void> closing = InProcessMounts.inBackground(mount::crash);
      await().during(Duration.ofSeconds(5)).until(() -> !closing.isDone());
      cluster.start(nodes.get(1));
      cluster.awaitReady(READY);
      closing.join();

      try (TestMount next = mount(volume)) {
        assertThat(next.content("log")).asString(StandardCharsets.UTF_8).isEqualTo(last + count);
      }
    }
  }

  @Test
  void callsThatTimeOutAtAFrozenLeaderDoNotSendRenewalsBackToIt() throws Exception {
    try (TestMount mount = mount(client.volumes().create("frozen", 0, false).getName())) {
      String name = client.cluster().status().getLeader();
      NodeProcess leader =
          cluster.nodes().stream()
              .filter(node -> node.name().equals(name))
              .findFirst()
              .orElseThrow();
      leader.pause();
      try {
        var late =
            VolumesGrpc.newFutureStub(client.channel())
                .withDeadlineAfter(Duration.ofSeconds(8))
                .listVolumes(ListVolumesRequest.getDefaultInstance());
        await().until(mount.session()::renewNow);
        await().until(late::isDone);

        for (int renewal = 0; renewal < 6; renewal++) {
          assertThat(mount.session().renewNow()).isTrue();
        }
      } finally {
        leader.resume();
      }
    }
    cluster.awaitReady(READY);
  }

  private static void damage(Path segment, String text, int bits) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text)] ^= (byte) bits;
    Files.write(segment, bytes);
  }

  private static TestMount mount(String volume) {
    return TestMount.framed(client, volume, TestMount.settings(1 << 20, TestMount.NEVER));
  }
}
