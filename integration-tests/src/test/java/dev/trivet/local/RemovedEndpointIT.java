package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The planned removal of the only node that a running client was given. */
@Tag("long")
final class RemovedEndpointIT {
  @Test
  void theClientMovesOnAndTheNodeExitsWithoutAnError(@TempDir Path directory) throws Exception {
    try (LocalCluster cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1"));
        TrivetClient client = TestClients.connect(cluster.endpoints().subList(0, 1));
        TrivetClient operator = TestClients.connect(cluster.endpoints().subList(1, 3))) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(3));
      NodeProcess removed = cluster.nodes().getFirst();
      var _ = client.keys().put("key", "value");
      await().pollInterval(Duration.ofMillis(500)).until(() -> hasListedMembers(removed));

      var _ = operator.cluster().remove(removed.name());
      await().until(() -> !removed.isRunning());

      await()
          .ignoreException(TrivetException.class)
          .until(() -> client.keys().get("key").isPresent());
      assertThat(Files.readString(removed.logFile()))
          .contains("was removed from the cluster")
          .doesNotContain("fatal", "at dev.trivet.replicate.server.ReplicaWatchdog");
    }
  }

  private static boolean hasListedMembers(NodeProcess node) throws IOException {
    URI metrics = URI.create("http://" + node.endpoint() + "/metrics");
    try (InputStream page = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .anyMatch(
              line -> line.contains("MemberList") && line.contains("OK") && !line.endsWith(" 0"));
    }
  }
}
