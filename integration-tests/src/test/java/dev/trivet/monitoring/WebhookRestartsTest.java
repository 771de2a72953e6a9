package dev.trivet.monitoring;

import static org.awaitility.Awaitility.await;

import dev.trivet.local.NodeProcess;
import dev.trivet.node.InProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The nodes run in this process, and shut down cleanly while they deliver. */
@Tag("long")
final class WebhookRestartsTest extends WebhookFaults {
  private final Set<String> endpoints = new TreeSet<>();
  private final InProcessCluster cluster;

  WebhookRestartsTest(@TempDir Path directory) throws IOException {
    cluster =
        new InProcessCluster(
            directory,
            3,
            options -> {
              endpoints.add(options.addresses().client());
              return options;
            });
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Override
  List<String> endpoints() {
    return List.copyOf(endpoints);
  }

  @Override
  void awaitReady() {
    await()
        .atMost(LIMIT)
        .until(() -> endpoints.stream().allMatch(endpoint -> NodeProcess.isReady(endpoint)));
  }

  @Override
  void start(String node) {
    cluster.start(node);
  }

  @Override
  void stop(String node) throws ExecutionException, InterruptedException {
    cluster.stop(node);
  }
}
