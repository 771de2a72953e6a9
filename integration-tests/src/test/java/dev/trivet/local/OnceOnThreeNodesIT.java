package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.Compares;
import dev.trivet.client.KeptLease;
import dev.trivet.client.Operations;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Watch;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What our client writes is applied once, whatever is lost on the way. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
final class OnceOnThreeNodesIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int WRITES = 300;
  private static final int MADE = 25;
  private static final int LARGE_VALUES = 40;

  private LocalCluster cluster;

  @BeforeAll
  void start(@TempDir Path folder) throws IOException, InterruptedException {
    cluster = LocalCluster.at(folder, 3, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(LIMIT);
  }

  @AfterAll
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void aWriteWhoseAnswerIsLostOnTheWayIsAppliedOnce() throws IOException {
    List<LossyProxy> proxies = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      proxies.add(new LossyProxy(node.endpoint(), proxies.size()));
    }
    try (TrivetClient client = patient(proxies.stream().map(LossyProxy::endpoint).toList())) {
      for (int i = 1; i <= WRITES; i++) {
        ByteString value = text(Integer.toString(i));
        if (i % 3 == 0) {
          // Would fail when it is applied twice: the compare holds only once.
          assertThat(
                  client
                      .keys()
                      .txn()
                      .when(Compares.version(text("lossy")).equalTo(i - 1L))
                      .then(Operations.put(text("lossy"), value))
                      .commit()
                      .getSucceeded())
              .as("write %d", i)
              .isTrue();
        } else {
          var _ = client.keys().put(text("lossy"), value);
        }
      }
      proxies.forEach(LossyProxy::loseNoMore);

      assertThat(client.keys().get(text("lossy")).map(KeyValue::getVersion))
          .contains((long) WRITES);
    } finally {
      for (LossyProxy proxy : proxies) {
        proxy.close();
      }
    }
  }

  @Test
  void whatIsNoKeyIsMadeAndRemovedOnceThoughAnswersAreLost() throws IOException {
    List<LossyProxy> proxies = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      proxies.add(new LossyProxy(node.endpoint(), proxies.size()));
    }
    try (TrivetClient client = patient(proxies.stream().map(LossyProxy::endpoint).toList());
        TrivetClient direct = patient(cluster.endpoints())) {
      // Each of these is refused when it is applied a second time.
      for (int i = 1; i <= MADE; i++) {
        String name = "once-" + i;
        assertThat(client.volumes().create(name, i, false).getQuotaBytes()).isEqualTo(i);
        client.volumes().delete(name);
        client.blobs().createBucket(name);
        var _ = direct.blobs().put(blob(name), InputStream.nullInputStream());
        client.blobs().delete(name, "blob");
        client.blobs().deleteBucket(name);
        assertThat(client.leases().grantAsync(60, i).join().getID()).isEqualTo(i);
        var _ = client.leases().revoke(i);
        long revision = client.keys().put(text("compacted"), text(name)).getHeader().getRevision();
        var _ = client.keys().compact(revision, false);
      }
      proxies.forEach(LossyProxy::loseNoMore);

      assertThat(client.volumes().list()).isEmpty();
      assertThat(client.blobs().buckets()).isEmpty();
    } finally {
      for (LossyProxy proxy : proxies) {
        proxy.close();
      }
    }
  }

  @Test
  void aWatchThatLosesItsNodeInsideALargeRevisionSeesAllOfItOnce() throws IOException {
    byte[] value = new byte[1 << 20];
    List<String> deleted = new CopyOnWriteArrayList<>();
    AtomicInteger answers = new AtomicInteger();
    try (TrivetClient writer = patient(cluster.endpoints());
        LossyProxy proxy = new LossyProxy(cluster.nodes().getFirst().endpoint(), 0);
        TrivetClient client = patient(List.of(proxy.endpoint()))) {
      proxy.loseNoMore();
      for (int i = 0; i < LARGE_VALUES; i++) {
        var _ = writer.keys().put(text("large/%02d".formatted(i)), ByteString.copyFrom(value));
      }
      // With what was there before, the one revision has more than fits into one answer.
      long revision =
          writer
              .keys()
              .delete(
                  DeleteRangeRequest.newBuilder()
                      .setKey(text("large/"))
                      .setRangeEnd(text("large0"))
                      .build())
              .getHeader()
              .getRevision();

      try (Watch _ =
          client.watch(
              WatchCreateRequest.newBuilder()
                  .setKey(text("large/"))
                  .setRangeEnd(text("large0"))
                  .setStartRevision(revision)
                  .setPrevKv(true)
                  .build(),
              response -> {
                response
                    .getEventsList()
                    .forEach(event -> deleted.add(event.getKv().getKey().toStringUtf8()));
                if (answers.incrementAndGet() == 1) {
                  cut(proxy);
                }
              })) {
        await().atMost(LIMIT).until(() -> deleted.size() >= LARGE_VALUES);
      }

      assertThat(deleted).hasSize(LARGE_VALUES).doesNotHaveDuplicates();
      assertThat(answers).hasValueGreaterThan(1);
    }
  }

  private static PutBlobHeader blob(String bucket) {
    return PutBlobHeader.newBuilder().setBucket(bucket).setKey("blob").build();
  }

  private static void cut(LossyProxy proxy) {
    try {
      proxy.cut();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aWriteThatIsUnderWayWhenTheLeaderIsKilledIsAppliedOnceAndLeasesLive() throws Exception {
    try (TrivetClient client = patient(cluster.endpoints())) {
      KeptLease lease = client.leases().hold(5);
      var _ =
          client
              .keys()
              .put(PutRequest.newBuilder().setKey(text("alive")).setLease(lease.id()).build());
      AtomicBoolean isOver = new AtomicBoolean();
      List<CompletableFuture<Long>> writers = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        ByteString key = text("killed/" + i);
        CompletableFuture<Long> written = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> write(client, key, isOver, written));
        writers.add(written);
      }

      for (int round = 0; round < 2; round++) {
        NodeProcess leader = cluster.at(leaderEndpoint(client));
        leader.kill();
        long before = versions(client);
        await().atMost(LIMIT).until(() -> versions(client) > before + 100);
        cluster.start(leader);
        cluster.awaitReady(LIMIT);
      }
      isOver.set(true);

      for (int i = 0; i < writers.size(); i++) {
        long written = writers.get(i).join();
        assertThat(client.keys().get(text("killed/" + i)).map(KeyValue::getVersion))
            .contains(written);
      }
      assertThat(lease.isAlive()).isTrue();
      assertThat(client.keys().get(text("alive"))).isPresent();
    }
  }

  @Test
  void aCommandWhoseWriteMayHaveBeenAppliedSaysSoByItsExitCode() throws Exception {
    try (TrivetClient client = patient(cluster.endpoints())) {
      String leader = leaderEndpoint(client);
      List<NodeProcess> followers =
          cluster.nodes().stream().filter(node -> !node.endpoint().equals(leader)).toList();
      var _ = client.keys().put(text("unknown"), text("before"));
      for (NodeProcess follower : followers) {
        follower.pause();
      }

      CommandRun put =
          CommandRun.of("put", "unknown", "after", "--endpoints", leader, "--timeout", "3");
      for (NodeProcess follower : followers) {
        follower.resume();
      }

      assertThat(put.code()).as(put.err()).isEqualTo(5);
      assertThat(put.err()).contains("next: the request may have been applied");
      cluster.awaitReady(LIMIT);
      assertThat(client.keys().get(text("unknown")).map(KeyValue::getVersion).orElse(0L))
          .as("once or not at all")
          .isBetween(1L, 2L);
    }
  }

  private static void write(
      TrivetClient client, ByteString key, AtomicBoolean isOver, CompletableFuture<Long> written) {
    try {
      long count = 0;
      while (!isOver.get()) {
        var _ = client.keys().put(key, text("x"));
        count++;
      }
      written.complete(count);
    } catch (RuntimeException e) {
      written.completeExceptionally(e);
    }
  }

  private static long versions(TrivetClient client) {
    return client.keys().prefix(text("killed/"), 100).getKvsList().stream()
        .mapToLong(KeyValue::getVersion)
        .sum();
  }

  private static String leaderEndpoint(TrivetClient client) {
    return await()
        .atMost(LIMIT)
        .until(
            () ->
                client.cluster().status().getMembersList().stream()
                    .filter(member -> member.getIsLeader() && member.getIsReachable())
                    .map(member -> member.getClientAddress())
                    .findFirst()
                    .orElse(""),
            address -> !address.isEmpty());
  }

  private static TrivetClient patient(List<String> endpoints) {
    return TrivetClient.builder(endpoints).deadline(Duration.ofSeconds(60)).connect();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
