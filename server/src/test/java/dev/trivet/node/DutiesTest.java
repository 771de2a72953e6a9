package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.api.monitor.Scrape;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.webhooks.SetWebhookRequest;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.proto.webhooks.WebhooksGrpc;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Injects faults into the duties of real nodes. */
@Timeout(300)
@Tag("system")
final class DutiesTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir private Path directory;

  /** A node with its runner, and the first fatal error that it reports. */
  private record Running(Node node, DutyRunner runner, CompletableFuture<Throwable> fatal)
      implements AutoCloseable {
    static Running start(NodeOptions options, Consumer<Duty> beforeStep) throws Exception {
      CompletableFuture<Throwable> fatal = new CompletableFuture<>();
      CompletableFuture<DutyRunner> runner = new CompletableFuture<>();
      Node node =
          Node.start(
              options,
              null,
              fatal::complete,
              onFatal -> {
                runner.complete(
                    new DutyRunner(System::nanoTime, InstantSource.system(), onFatal, beforeStep));
                return runner.join();
              });
      return new Running(node, runner.join(), fatal);
    }

    List<String> names() {
      return runner.duties().stream().map(Duty::name).toList();
    }

    @Override
    public void close() {
      node.close();
    }
  }

  @TestFactory
  Stream<DynamicTest> anErrorInAnyDutyEndsTheNode() throws Exception {
    NodeOptions options = Alone.in(directory);
    Set<String> names = new ConcurrentSkipListSet<>();
    // The hook also sees the duties that finish while the node starts.
    try (Running running = Running.start(options, duty -> names.add(duty.name()))) {
      addWebhook(options);
      await().until(() -> running.names().stream().anyMatch(name -> name.matches("webhook-\\d+")));
      names.addAll(running.names());
      assertThat(running.names()).doesNotHaveDuplicates();
    }

    assertThat(names).contains("session-expiry", "lease-expiry", "extent-scrubber");
    return names.stream().map(name -> dynamicTest(name, () -> crash(options, name)));
  }

  private static void crash(NodeOptions options, String name) throws Exception {
    Error error = new OutOfMemoryError("as the test wants it");
    Consumer<Duty> fault =
        duty -> {
          if (duty.name().equals(name)) {
            throw error;
          }
        };
    try (Running running = Running.start(options, fault)) {
      running.runner().duties().forEach(Duty::wake);

      assertThat(running.fatal().get(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isSameAs(error);
      // The node closes itself, which ends all other duties.
      await().atMost(PATIENCE).until(() -> running.names().equals(List.of(name)));
    }
  }

  private static void addWebhook(NodeOptions options) {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget("dns:///" + options.addresses().client())
            .usePlaintext()
            .build();
    try {
      // No bucket has a rule for it, so it is never called.
      SetWebhookRequest.Builder request = SetWebhookRequest.newBuilder().setName("events");
      request.getTargetBuilder().setUrl("http://" + options.addresses().client() + "/unused");
      request.getSettingsBuilder().setType(WebhookType.EVENTS);
      await()
          .ignoreExceptions()
          .untilAsserted(() -> WebhooksGrpc.newBlockingStub(channel).set(request.build()));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aStalledDutyIsAFindingOnEveryMemberUntilItRunsAgain() {
    AtomicLong skippedNanos = new AtomicLong();
    CountDownLatch released = new CountDownLatch(1);
    Consumer<Duty> stall =
        duty -> {
          if (duty.name().equals("session-expiry")) {
            Uninterruptibles.awaitUninterruptibly(released);
          }
        };
    try (InProcessCluster cluster =
        InProcessCluster.withRunners(
            directory,
            2,
            (name, onFatal) ->
                name.equals("n2")
                    ? new DutyRunner(
                        () -> System.nanoTime() + skippedNanos.get(),
                        InstantSource.system(),
                        onFatal,
                        stall)
                    : new DutyRunner(onFatal))) {
      cluster.awaitStart("n1");
      cluster.awaitStart("n2");

      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> {
            skippedNanos.addAndGet(TimeUnit.SECONDS.toNanos(10));
            assertThat(findings(status(cluster)))
                .containsExactly("Background work on n2 is overdue: session-expiry has stalled");
          });
      Scrape stalled = Scrape.of(cluster.addresses("n2").client());
      assertThat(stalled.sum("trivet_duty_overdue", "duty=session-expiry")).isEqualTo(1);
      await().atMost(PATIENCE).until(() -> findingMetric(cluster) == 1);
      await().until(() -> lastSuccess(cluster, "lease-expiry") > 0);
      assertThat(lastSuccess(cluster, "session-expiry")).isZero();

      released.countDown();

      await()
          .atMost(PATIENCE)
          .until(
              () -> status(cluster),
              status -> status.getVerdict().getHasQuorum() && findings(status).isEmpty());
      await().until(() -> lastSuccess(cluster, "session-expiry") > 0);
      assertThat(cluster.fatalError("n2")).isNull();
    } finally {
      released.countDown();
    }
  }

  private static double findingMetric(InProcessCluster cluster) {
    return Scrape.of(cluster.addresses("n1").client())
        .sum("trivet_verdict_finding", "finding=duty_overdue");
  }

  private static double lastSuccess(InProcessCluster cluster, String duty) {
    return Scrape.of(cluster.addresses("n2").client())
        .sum("trivet_duty_last_success_time_seconds", "duty=" + duty);
  }

  private static ClusterStatusResponse status(InProcessCluster cluster) {
    return AdminGrpc.newBlockingStub(cluster.channel("n1"))
        .status(ClusterStatusRequest.getDefaultInstance());
  }

  private static List<String> findings(ClusterStatusResponse status) {
    return status.getVerdict().getFindingsList().stream()
        .filter(finding -> finding.getKind() == Finding.Kind.DUTY_OVERDUE)
        .map(Finding::getText)
        .toList();
  }
}
