package dev.trivet.local;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.ControlGroup;
import dev.trivet.client.ClusterHealth;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import io.netty.handler.ssl.JdkSslContext;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node that returns with a tenth of a core, while many clients wait for it. */
@Tag("long")
@Tag("exclusive")
@Timeout(1200)
final class StarvedNodeIT {
  private static final int CLIENTS = 500;
  private static final int CLIENT_TIMEOUT_MILLIS = 2_000;
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  /** As in deploy/stack.yml, where ten failures in a row restart the node. */
  private static final int CHECK_TIMEOUT_MILLIS = 20_000;

  @TempDir private Path directory;

  private final AtomicInteger readyResponses = new AtomicInteger();
  private final AtomicInteger failedRequests = new AtomicInteger();
  private final AtomicInteger passedChecks = new AtomicInteger();
  private final AtomicInteger failedChecks = new AtomicInteger();

  @Test
  void itBecomesReadyAndKeepsPassingItsHealthCheck() throws Exception {
    assumeTrue(ControlGroup.obstacle().isEmpty(), ControlGroup::obstacle);
    TestCertificates certificates = new TestCertificates(directory, "ca").sign("node");
    List<String> tls =
        List.of("--cert=" + certificates.certificate("node"), "--key=" + certificates.key("node"));
    ControlGroup group =
        ControlGroup.create("starved-" + directory.getFileName(), ControlGroup.Resource.CPU, 100);
    NodeProcess.Addresses addresses = NodeProcess.Addresses.free();
    NodeProcess n1 = node("n1", NodeProcess.Addresses.free(), List.of());
    NodeProcess n2 = node("n2", NodeProcess.Addresses.free(), List.of());
    NodeProcess n3 = node("n3", addresses, List.of());
    NodeProcess starved = node("n3", addresses, group.prefix());
    TrivetClient.Builder builder =
        TrivetClient.builder(List.of(n1.endpoint(), n2.endpoint()))
            .trust(certificates.authority())
            .deadline(Duration.ofMinutes(1));
    try (LocalCluster cluster = LocalCluster.of(List.of(n1, n2, n3));
        LocalCluster limited = LocalCluster.of(List.of(n1, n2, starved), List.of());
        TrivetClient client = builder.connect();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (NodeProcess node : cluster.nodes()) {
        cluster.start(node, List.of(), tls);
      }
      awaitHealthy(client, 1);
      n3.kill();
      for (int i = 0; i < 200; i++) {
        var _ = client.keys().put(ByteString.copyFromUtf8("k" + i), ByteString.copyFromUtf8("v"));
      }
      long missedIndex =
          client.cluster().status().getMembersList().stream()
              .mapToLong(member -> member.getAppliedIndex())
              .max()
              .orElseThrow();
      SSLContext context = builder.tls() instanceof JdkSslContext jdk ? jdk.context() : null;
      assertThat(context).isNotNull();
      HostAndPort port = HostAndPort.fromString(starved.endpoint());
      InetSocketAddress address = new InetSocketAddress(port.getHost(), port.getPort());

      limited.start(starved, List.of(), tls);
      try {
        for (int i = 0; i < CLIENTS; i++) {
          threads.execute(() -> repeat(() -> askReadiness(context, address)));
        }
        threads.execute(() -> repeat(() -> checkHealth(address)));

        await()
            .atMost(PATIENCE)
            .until(() ->
                failedChecks.get() > 1 || (readyResponses.get() >= 20 && passedChecks.get() >= 3));
        assertThat(failedChecks).as("failed health checks in a row").hasValueLessThan(2);
        awaitHealthy(client, missedIndex);
      } finally {
        threads.shutdownNow();
        System.out.printf(
            "%s ready responses, %s failed requests, %s passed checks%n",
            readyResponses, failedRequests, passedChecks);
      }
      assertThat(failedRequests).hasValueGreaterThan(CLIENTS);
      assertThat(group.met()).isPositive();
      assertThat(starved.isRunning()).isTrue();
    } finally {
      group.remove();
    }
  }

  private NodeProcess node(String name, NodeProcess.Addresses addresses, List<String> prefix) {
    return new NodeProcess(name, directory.resolve(name), addresses, prefix);
  }

  private static void awaitHealthy(TrivetClient client, long index) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptions()
        .until(
            () -> client.cluster().status(),
            status ->
                ClusterHealth.problems(status, index).isEmpty()
                    && status.getMembersList().stream()
                        .allMatch(member -> member.getIsReachable()));
  }

  /** The pause keeps a closed port from taking all of the test's CPU time. */
  private static void repeat(Runnable attempt) {
    try {
      while (true) {
        attempt.run();
        Thread.sleep(ThreadLocalRandom.current().nextInt(1_000));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void askReadiness(SSLContext context, InetSocketAddress address) {
    try (Socket plain = new Socket()) {
      plain.connect(address, CLIENT_TIMEOUT_MILLIS);
      plain.setSoTimeout(CLIENT_TIMEOUT_MILLIS);
      try {
        Socket socket =
            context
                .getSocketFactory()
                .createSocket(plain, address.getHostString(), address.getPort(), true);
        socket.getOutputStream().write("GET /readyz HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
        String status =
            new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)).readLine();
        readyResponses.addAndGet(String.valueOf(status).contains(" 200 ") ? 1 : 0);
      } catch (IOException _) {
        failedRequests.incrementAndGet();
      }
    } catch (IOException _) {
      // The port is not open yet, or its backlog is full.
    }
  }

  /** Does what the stack's {@code nc} does. Failures count only after the start period. */
  private void checkHealth(InetSocketAddress address) {
    try (Socket socket = new Socket()) {
      socket.connect(address, CHECK_TIMEOUT_MILLIS);
      socket.setSoTimeout(CHECK_TIMEOUT_MILLIS);
      socket.shutdownOutput();
      var _ = socket.getInputStream().readAllBytes();
      passedChecks.incrementAndGet();
      failedChecks.updateAndGet(failed -> failed > 1 ? failed : 0);
    } catch (IOException _) {
      failedChecks.addAndGet(passedChecks.get() > 0 ? 1 : 0);
    }
  }
}
