package dev.trivet.chaos.bench;

import dev.trivet.bench.GrowBench;
import dev.trivet.bench.GrowLoad;
import dev.trivet.bench.LoadReport;
import dev.trivet.bench.Timing;
import dev.trivet.bench.wire.Access;
import dev.trivet.chaos.control.ClusterCommands;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.Leaders;
import dev.trivet.chaos.control.NodeReport;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures a cluster as it grows to millions of keys (64-byte keys, 256-byte values): latency,
 * memory, restart time, and the time to replace a lost disk under writes. Exits with 7 if an
 * acknowledged key is missing; times and memory are only printed.
 */
public final class Growth {
  private static final int WRITERS = 16;
  private static final int PUTS_PER_REQUEST = 100;
  private static final int VALUE_BYTES = 256;
  private static final Duration COUNTED = Duration.ofSeconds(10);
  private static final Duration WARMUP = Duration.ofSeconds(5);
  private static final Duration READY = Duration.ofMinutes(5);

  /** Of a snapshot of gigabytes on a slow disk. */
  private static final Duration ADMITTED = Duration.ofMinutes(30);

  private static final long WRITE_PAUSE_MILLIS = 5;

  private final LocalCluster cluster;

  private Growth(LocalCluster cluster) {
    this.cluster = cluster;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    if (arguments.length != 2) {
      System.err.println("usage: trivet chaos growth KEYS DIR");
      System.exit(2);
    }
    int keys = Integer.parseInt(arguments[0]);
    Path directory = Files.createDirectories(Path.of(arguments[1]));
    List<String> broken = new ArrayList<>();
    try (LocalCluster cluster = LocalCluster.at(directory, 3, List.of())) {
      cluster.startAll();
      cluster.awaitReady(READY);
      Growth growth = new Growth(cluster);
      try {
        growth.grow(keys);
        growth.restart();
        broken.addAll(growth.loseDisk());
      } catch (IllegalStateException e) {
        NodeReport.print(cluster);
        throw e;
      }
    }
    Verdict.end(broken);
  }

  private void grow(int keys) throws InterruptedException {
    List<Long> pids = cluster.nodes().stream().map(NodeProcess::pid).toList();
    GrowBench.run(
        new GrowLoad(
            cluster.endpoints(),
            1,
            keys,
            WRITERS,
            PUTS_PER_REQUEST,
            VALUE_BYTES,
            new Timing(WARMUP, COUNTED, pids)),
        Access.OPEN,
        Growth::print);
  }

  private static void print(LoadReport report) {
    System.out.printf(
        "%,d keys, %s: %,.0f per second, p50 %.2f ms, p99 %.1f ms, longest %.0f ms, three nodes have"
            + " %,.0f MiB%n",
        report.clients(),
        report.op(),
        report.perSecond(),
        report.p50Millis(),
        report.p99Millis(),
        report.maxMillis(),
        report.serverRssMiB());
  }

  private void restart() throws IOException, InterruptedException {
    NodeProcess node = follower();
    int code = node.stop();
    System.out.printf(
        "told to stop it ended with %d, and was ready after %d ms%n", code, start(node));
    node.kill();
    System.out.printf("killed it was ready after %d ms%n", start(node));
  }

  /** Returns the milliseconds from the start of the process to its first linearizable read. */
  private long start(NodeProcess node) throws IOException, InterruptedException {
    long begun = System.nanoTime();
    cluster.start(node);
    Waiting.until(node.name() + " is ready", READY, node::isReady);
    return millisSince(begun);
  }

  private List<String> loseDisk() throws IOException, InterruptedException {
    NodeProcess victim = follower();
    ClusterCommands commands = new ClusterCommands(cluster);
    try (KeyWorkload keys = new KeyWorkload(cluster.endpoints(), WRITE_PAUSE_MILLIS);
        Probe probe = new Probe(cluster.endpoints())) {
      keys.start();
      victim.kill();
      Directories.deleteTree(victim.directory());
      probe.mark(System.nanoTime());
      long begun = System.nanoTime();
      cluster.start(victim);
      // Rejected until the node is waiting to join.
      commands.await(ADMITTED, "add", victim.name());
      long admitted = millisSince(begun);
      commands.await(ADMITTED, "status", "--wait-whole", "600");
      System.out.printf(
          "%s lost its disk, had its vote after %d ms and had caught up after %d; meanwhile %,d keys"
              + " were written, the longest time without an answer was %d ms%n",
          victim.name(),
          admitted,
          millisSince(begun),
          keys.ledger().count(),
          probe.longestGapMillis());
      keys.stop();
      List<String> broken = keys.check();
      System.out.println(keys.summary(broken));
      return broken;
    }
  }

  private NodeProcess follower() {
    NodeProcess leader = Leaders.find(cluster);
    return cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
  }

  private static long millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1_000_000;
  }
}
