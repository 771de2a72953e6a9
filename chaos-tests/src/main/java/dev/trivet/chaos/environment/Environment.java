package dev.trivet.chaos.environment;

import dev.trivet.common.CheckedJvms;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Nodes, and what can be done to them. Closing stops what it started and leaves the directories.
 */
public interface Environment extends AutoCloseable {
  /** As the command line names it. */
  String name();

  /** What cannot be done here, each with the reason. */
  Map<Capability, String> lacking();

  /** All nodes, whether they run or not; always the same ones. */
  List<Node> nodes();

  /** The network between the nodes. Operations that {@link #lacking} lists throw. */
  Network network();

  /** Starts all nodes; they may not serve yet. */
  void startAll() throws IOException, InterruptedException;

  /**
   * Makes all nodes serve S3. To be called before they start.
   *
   * @return their S3 addresses, host:port
   * @throws IllegalArgumentException if this environment cannot do that
   */
  default List<String> enableS3() {
    throw new IllegalArgumentException(
        "the environment " + name() + " does not support S3 workloads");
  }

  /** Client addresses of all nodes, host:port. */
  default List<String> endpoints() {
    return nodes().stream().map(Node::endpoint).toList();
  }

  /** Why something cannot be done here; empty if it can. */
  default String obstacle(Set<Capability> needed) {
    return needed.stream()
        .sorted()
        .filter(lacking()::containsKey)
        .map(lacking()::get)
        .distinct()
        .collect(Collectors.joining("; "));
  }

  /** Those of the nodes and of the mounts, since the last call. */
  default List<String> failedAssertions() throws IOException {
    return CheckedJvms.takeFailures();
  }

  @Override
  void close() throws IOException;
}
