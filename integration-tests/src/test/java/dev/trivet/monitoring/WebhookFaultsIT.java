package dev.trivet.monitoring;

import dev.trivet.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The nodes are processes, and are killed. */
@Tag("long")
final class WebhookFaultsIT extends WebhookFaults {
  private final LocalCluster cluster;

  WebhookFaultsIT(@TempDir Path directory) throws IOException {
    cluster = LocalCluster.at(directory, 3, List.of());
    cluster.startAll();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Override
  List<String> endpoints() {
    return cluster.endpoints();
  }

  @Override
  void awaitReady() throws InterruptedException {
    cluster.awaitReady(LIMIT);
  }

  @Override
  void start(String node) throws IOException {
    cluster.start(cluster.nodes().get(NODES.indexOf(node)));
  }

  @Override
  void stop(String node) throws InterruptedException {
    cluster.nodes().get(NODES.indexOf(node)).kill();
  }
}
