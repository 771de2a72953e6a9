package dev.trivet.chaos.control;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.Node;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Waits until all nodes serve, and restarts those that have exited, as a supervisor would. */
public final class Recovery {
  private static final long POLL_MILLIS = 100;

  /**
   * The delay between restarts. A node that exits at once would otherwise be restarted constantly.
   */
  private static final long RESTART_NANOS = 2_000_000_000;

  private static final ByteString KEY = ByteString.copyFromUtf8("recovery");

  private final Environment environment;

  public Recovery(Environment environment) {
    this.environment = environment;
  }

  /**
   * The result of a recovery.
   *
   * @param millis until every node could read and a write was acknowledged
   * @param restarts of nodes that had exited
   * @param failure which nodes did not serve at the timeout, or that all served too late; empty on
   *     success
   */
  public record Recovered(long millis, int restarts, String failure) {}

  /** Waits until all nodes serve. A failed start is retried until the timeout. */
  public Recovered await(Duration limit) throws InterruptedException {
    long begin = System.nanoTime();
    long lastRestart = begin - RESTART_NANOS;
    int restarts = 0;
    Map<Node, String> rejections = new HashMap<>();
    while (true) {
      boolean mayStart = System.nanoTime() - lastRestart >= RESTART_NANOS;
      for (Node node : environment.nodes()) {
        if (mayStart && hasEnded(node)) {
          lastRestart = System.nanoTime();
          try {
            node.start();
            restarts++;
            rejections.remove(node);
          } catch (IOException | IllegalStateException e) {
            rejections.put(node, "; it cannot be started: " + e.getMessage());
          }
        }
      }
      List<String> behind =
          environment.nodes().stream()
              .flatMap(node ->
                  Stream.of(notReady(node))
                      .filter(why -> !why.isEmpty())
                      .map(why ->
                          "%s (%s%s)"
                              .formatted(node.name(), why, rejections.getOrDefault(node, ""))))
              .toList();
      if (behind.isEmpty() && hasWritten()) {
        long millis = (System.nanoTime() - begin) / 1_000_000;
        return new Recovered(
            millis,
            restarts,
            millis < limit.toMillis()
                ? ""
                : "all serve, but only after %d s: %d s is the limit"
                    .formatted(millis / 1_000, limit.toSeconds()));
      }
      if (System.nanoTime() - begin > limit.toNanos()) {
        return new Recovered(
            limit.toMillis(),
            restarts,
            "%s after %d s"
                .formatted(
                    behind.isEmpty() ? "no write is acknowledged" : behind + " do not serve",
                    limit.toSeconds()));
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** A node whose state is unknown does not count as exited. {@link #notReady} reports why. */
  private static boolean hasEnded(Node node) {
    try {
      return !node.isRunning();
    } catch (IllegalStateException _) {
      return false;
    }
  }

  /** Why a node cannot read, or why its state is unknown; empty if it can. */
  private static String notReady(Node node) {
    try {
      return node.notReady();
    } catch (IllegalStateException e) {
      return e.toString();
    }
  }

  private boolean hasWritten() {
    try (TrivetClient client = Clusters.connect(environment.endpoints())) {
      var _ = client.keys().put(KEY, KEY);
      return true;
    } catch (TrivetException _) {
      return false;
    }
  }
}
