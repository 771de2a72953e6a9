package dev.trivet.bench.churn;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.bench.Timing;
import dev.trivet.bench.wire.Access;
import dev.trivet.client.EtcdProcess;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AlarmType;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.RangeResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against a real etcd, which does what a faithful server does. */
@Tag("long")
final class ChurnBenchIT {
  @TempDir private Path folder;

  private EtcdProcess etcd;

  @BeforeEach
  void start() {
    etcd = EtcdProcess.start(folder);
  }

  @AfterEach
  void stop() {
    if (etcd != null) {
      etcd.close();
    }
  }

  @Test
  void aFaithfulServerPassesWithEverythingInUse() throws Exception {
    List<ChurnSample> rows = new ArrayList<>();

    ChurnVerdict verdict = ChurnBench.run(load(1_200), Access.OPEN, rows::add);

    assertThat(verdict.firstViolation()).isEmpty();
    assertThat(verdict.firstFailure()).isEmpty();
    assertThat(rows).hasSize(8);
    assertThat(rows).allMatch(row -> row.diskMiB() > 0 && row.serverRssMiB() > 0);
    assertThat(rows).anyMatch(row -> row.lists() > 0);
    assertThat(rows).anyMatch(row -> row.compactions() > 0);
    assertThat(rows).allMatch(row -> row.events() > 0 && row.writesPerSecond() > 0);
    assertThat(verdict.diskGrowth()).isPositive();
  }

  @Test
  void aForeignWriterOfAnObjectIsAConflict() throws Exception {
    CompletableFuture<ChurnVerdict> run = start(load(100));

    try (TrivetClient client = TrivetClient.connect(List.of(etcd.endpoint()))) {
      RangeResponse all =
          Awaitility.await()
              .atMost(Duration.ofSeconds(30))
              .until(() -> client.keys().prefix(Pods.PREFIX, 0), found -> found.getKvsCount() > 50);
      // All, as some may be deleted meanwhile, and those are not missed.
      all.getKvsList()
          .forEach(each -> client.keys().put(each.getKey(), ByteString.copyFromUtf8("foreign")));
    }

    assertThat(run.get(60, TimeUnit.SECONDS).firstViolation()).startsWith("CONFLICT");
  }

  @Test
  void aRunInWhichNothingIsWrittenFails() throws Exception {
    Timing timing = new Timing(Duration.ofSeconds(12), Duration.ofMillis(500), List.of(etcd.pid()));
    CompletableFuture<ChurnVerdict> run = start(load(20, timing));

    try (TrivetClient client = TrivetClient.connect(List.of(etcd.endpoint()))) {
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() ->
              client.keys().prefix(Pods.PREFIX, 0).getKvsList().stream()
                  .anyMatch(object -> object.getVersion() > 1));
      // All objects were created. From now on etcd refuses whatever comes.
      var _ =
          MaintenanceGrpc.newBlockingStub(client.channel())
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                      .setAlarm(AlarmType.CORRUPT)
                      .build());
    }

    assertThat(run)
        .failsWithin(Duration.ofSeconds(60))
        .withThrowableThat()
        .withMessageContaining("nothing was written");
  }

  private static CompletableFuture<ChurnVerdict> start(ChurnLoad load) {
    return CompletableFuture.supplyAsync(() -> {
      try {
        return ChurnBench.run(load, Access.OPEN, _ -> {});
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    });
  }

  private ChurnLoad load(int objects) {
    return load(objects, new Timing(Duration.ZERO, Duration.ofSeconds(4), List.of(etcd.pid())));
  }

  /** Progress is not asked for: etcd before 3.4.25 may answer ahead of events (its issue 15220). */
  private ChurnLoad load(int objects, Timing timing) {
    return new ChurnLoad(
        List.of(etcd.endpoint()),
        1,
        objects,
        100,
        8,
        500,
        2,
        240,
        Duration.ofMillis(500),
        Duration.ZERO,
        Duration.ofMillis(500),
        List.of(folder.resolve("etcd")),
        timing);
  }
}
