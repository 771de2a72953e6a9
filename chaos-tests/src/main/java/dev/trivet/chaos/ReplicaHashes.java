package dev.trivet.chaos;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Replicas;
import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.NodeStatus;
import dev.trivet.proto.etcd.HashKVResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Compares the key hashes of all nodes, after all writes have stopped. */
final class ReplicaHashes {
  private static final long NOW = 0;

  /**
   * The timeout of one request. A node reads all its keys for it, and a retry starts from scratch.
   */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** The timeout of all requests together. Each node gets two. */
  private static final Duration LIMIT = Duration.ofMinutes(10);

  /** For nodes that respond at once but disagree on the compacted revision, or that are down. */
  private static final int TRIES = 80;

  private static final long PAUSE_MILLIS = 250;

  /** The log line of a node that found its state to differ from the others'. */
  private static final Pattern COMPLAINT =
      Pattern.compile("after entry \\d+ this node's state has hash");

  private static final int SHOWN = 300;

  private final Environment environment;
  private final int maxTries;
  private final Duration limit;

  ReplicaHashes(Environment environment) {
    this(environment, TRIES, LIMIT);
  }

  /**
   * @param limit the timeout of all requests together
   */
  ReplicaHashes(Environment environment, int maxTries, Duration limit) {
    this.environment = environment;
    this.maxTries = maxTries;
    this.limit = limit;
  }

  /** Retries until all nodes have responded for the same revisions, or a limit is reached. */
  Judgement judge() throws IOException, InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    List<Replicas.Digest> digests = List.of();
    for (int tries = 0; tries < maxTries && System.nanoTime() < end; tries++) {
      List<Replicas.Digest> next = ask(end);
      // Keep earlier responses if the last round got fewer.
      digests = next.size() >= digests.size() ? next : digests;
      if (digests.size() == environment.nodes().size() && areOfOneCompaction(digests)) {
        break;
      }
      Thread.sleep(PAUSE_MILLIS);
    }
    return Replicas.check(environment.nodes().size(), digests, complaints());
  }

  /** At the newest revision that all of them have. */
  private List<Replicas.Digest> ask(long end) {
    Map<Node, HashKVResponse> newest = new LinkedHashMap<>();
    environment
        .nodes()
        .forEach(node -> ask(node, NOW, end).ifPresent(hash -> newest.put(node, hash)));
    long common =
        newest.values().stream().mapToLong(HashKVResponse::getHashRevision).min().orElse(NOW);
    List<Replicas.Digest> digests = new ArrayList<>();
    newest
        .keySet()
        .forEach(node ->
            ask(node, common, end)
                .ifPresent(hash ->
                    digests.add(
                        new Replicas.Digest(
                            node.name(),
                            hash.getHashRevision(),
                            hash.getCompactRevision(),
                            hash.getHash()))));
    return digests;
  }

  private static boolean areOfOneCompaction(List<Replicas.Digest> digests) {
    return digests.stream().map(Replicas.Digest::compactedRevision).distinct().count() == 1;
  }

  private Optional<HashKVResponse> ask(Node node, long revision, long end) {
    Duration left = Duration.ofNanos(end - System.nanoTime());
    try {
      return node.isRunning()
          ? NodeStatus.hash(node.endpoint(), revision, left.compareTo(TIMEOUT) < 0 ? left : TIMEOUT)
          : Optional.empty();
    } catch (IllegalStateException _) {
      // Its state is unknown, so it counts as not responding.
      return Optional.empty();
    }
  }

  private List<Replicas.Complaint> complaints() throws IOException {
    List<Replicas.Complaint> complaints = new ArrayList<>();
    if (environment.lacking().containsKey(Capability.PROCESSES)) {
      return complaints;
    }
    for (Node node : environment.nodes()) {
      for (String line : node.local().said(0)) {
        if (COMPLAINT.matcher(line).find()) {
          complaints.add(
              new Replicas.Complaint(
                  node.name(), line.substring(0, Math.min(SHOWN, line.length()))));
        }
      }
    }
    return complaints;
  }
}
