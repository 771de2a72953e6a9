package dev.trivet.chaos.nth;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.DirectNodes;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.NodeStatus;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.etcd.HashKVResponse;
import dev.trivet.proto.etcd.StatusResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The nodes of a scenario, including the one whose calls fail, and what was written to them. */
final class ScenarioNodes implements AutoCloseable {
  static final Duration SERVE_LIMIT = Duration.ofMinutes(3);

  /** The timeout for a node that serves, however busy the machine is. */
  private static final Duration PATIENT = Duration.ofSeconds(60);

  /** The timeout for a node that may have exited. */
  private static final Duration HASTY = Duration.ofSeconds(5);

  private final DirectNodes plain;
  private final Written written = new Written();
  private @Nullable JournaledFiles files;

  private ScenarioNodes(DirectNodes plain) {
    this.plain = plain;
  }

  /**
   * Starts nodes and waits until they serve.
   *
   * @param entriesPerSnapshot so that there are some soon
   */
  static ScenarioNodes started(Path directory, int size, int entriesPerSnapshot)
      throws IOException, InterruptedException {
    List<String> flags =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-Dtrivet.snapshot-every-entries=" + entriesPerSnapshot,
            "-Dtrivet.log-segment-bytes=" + (64 << 10));
    ScenarioNodes crowd = new ScenarioNodes(DirectNodes.at(directory, size, flags));
    for (LocalNode node : crowd.nodes()) {
      node.start();
    }
    for (LocalNode node : crowd.nodes()) {
      if (!Waiting.comes(SERVE_LIMIT, node::isReady)) {
        crowd.close();
        throw new IllegalStateException(
            node.name() + " does not serve: see its log in " + directory);
      }
    }
    return crowd;
  }

  List<LocalNode> nodes() {
    return plain.nodes();
  }

  /** The node whose calls fail: the last one. */
  LocalNode victim() {
    return plain.nodes().getLast();
  }

  Written written() {
    return written;
  }

  /** The first call creates and mounts a volume. */
  JournaledFiles files() throws IOException, InterruptedException {
    if (files == null) {
      files = new JournaledFiles(victim());
    }
    return files;
  }

  /** What is wrong with the volume, if there is one. */
  List<String> checkFiles() throws IOException, InterruptedException {
    return files == null ? List.of() : files.violations();
  }

  /** A client of all nodes, which serve. */
  TrivetClient client() {
    return client(nodes());
  }

  /** A client of some nodes, which serve. */
  static TrivetClient client(List<LocalNode> nodes) {
    return client(nodes, PATIENT);
  }

  /** A client of nodes of which one may end any moment. */
  static TrivetClient hastyClient(List<LocalNode> nodes) {
    return client(nodes, HASTY);
  }

  private static TrivetClient client(List<LocalNode> nodes, Duration deadline) {
    return Clusters.builder(nodes.stream().map(LocalNode::endpoint).toList())
        .deadline(deadline)
        .connect();
  }

  /** The last index of the victim's log; 0 if it does not respond. */
  long index() {
    return NodeStatus.at(victim().endpoint()).map(StatusResponse::getRaftIndex).orElse(0L);
  }

  /** The distinct key-space hashes of the nodes at one revision. There is one if all agree. */
  Set<Integer> hashes() {
    Set<Integer> hashes = new LinkedHashSet<>();
    long revision = 0;
    for (LocalNode node : nodes()) {
      HashKVResponse response =
          NodeStatus.hash(node.endpoint(), revision, PATIENT)
              .orElseThrow(() -> new IllegalStateException(node.name() + " tells no hash"));
      revision = response.getHashRevision();
      hashes.add(response.getHash());
    }
    return hashes;
  }

  /** The role of the victim as the others see it; empty if none of them knows it. */
  String role() {
    List<LocalNode> others = nodes().stream().filter(node -> !node.equals(victim())).toList();
    try (TrivetClient client = hastyClient(others)) {
      return client.cluster().status().getMembersList().stream()
          .filter(member -> member.getName().equals(victim().name()))
          .map(MemberStatus::getRole)
          .reduce((first, second) -> second.equals("WAITING") ? second : first)
          .orElse("");
    } catch (TrivetException _) {
      return "";
    }
  }

  @Override
  public void close() throws IOException {
    try {
      if (files != null) {
        files.close();
      }
    } finally {
      plain.close();
    }
  }
}
