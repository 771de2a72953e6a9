package dev.trivet.chaos.bench;

import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.Leaders;
import dev.trivet.chaos.control.NodeReport;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures how long a leader change affects clients, after SIGKILL and after a planned transfer.
 *
 * <p>Prints, in milliseconds: the time from the kill to the first successful write that started
 * after it, from the killed node's restart to its first linearizable read, and the longest gap
 * between responses around a transfer. Keys written meanwhile are verified at the end. Exits with 7
 * if one is missing or a failover took too long.
 */
public final class Failovers {
  private static final Duration READY = Duration.ofSeconds(90);
  private static final long TIMEOUT_MILLIS = 60_000;
  private static final long QUIET_MILLIS = 1_500;
  private static final long AROUND_MILLIS = 500;
  private static final long WRITE_PAUSE_MILLIS = 100;

  /** The guaranteed median time from a kill to the first write. */
  private static final long MEDIAN_MILLIS = 1_000;

  /** The guaranteed 99th percentile of that time. */
  private static final long MOST_MILLIS = 2_000;

  private final LocalCluster cluster;
  private final Probe probe;

  private Failovers(LocalCluster cluster, Probe probe) {
    this.cluster = cluster;
    this.probe = probe;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    if (arguments.length != 3) {
      System.err.println("usage: trivet chaos failover KILLS TRANSFERS DIR");
      System.exit(2);
    }
    int kills = Integer.parseInt(arguments[0]);
    int transfers = Integer.parseInt(arguments[1]);
    Path directory = Files.createDirectories(Path.of(arguments[2]));
    List<String> broken = new ArrayList<>();
    try (LocalCluster cluster = LocalCluster.at(directory, 3, List.of())) {
      cluster.startAll();
      cluster.awaitReady(READY);
      try (KeyWorkload keys = new KeyWorkload(cluster.endpoints(), WRITE_PAUSE_MILLIS);
          Probe probe = new Probe(cluster.endpoints())) {
        keys.start();
        try {
          Failovers failovers = new Failovers(cluster, probe);
          failovers.transfer(transfers);
          broken.addAll(late(failovers.kill(kills)));
        } finally {
          keys.stop();
        }
        List<String> lost = keys.check();
        System.out.println(keys.summary(lost));
        broken.addAll(lost);
      } catch (IllegalStateException | TrivetException e) {
        NodeReport.print(cluster);
        throw e;
      }
    }
    Verdict.end(broken);
  }

  /** Returns the times from each kill to the first write, in milliseconds. */
  private List<Long> kill(int times) throws IOException, InterruptedException {
    List<Long> stalls = new ArrayList<>();
    List<Long> starts = new ArrayList<>();
    for (int time = 0; time < times; time++) {
      Thread.sleep(QUIET_MILLIS);
      NodeProcess leader = Leaders.find(cluster);
      long killed = System.nanoTime();
      leader.kill();
      probe.mark(killed);
      stalls.add(probe.firstSuccessMillis(TIMEOUT_MILLIS));
      Thread.sleep(QUIET_MILLIS);
      long begun = System.nanoTime();
      cluster.start(leader);
      cluster.awaitReady(READY);
      starts.add((System.nanoTime() - begun) / 1_000_000);
      System.out.printf(
          "kill %d: %s, first write after %d ms, ready again in %d ms%n",
          time + 1, leader.name(), stalls.getLast(), starts.getLast());
    }
    print("first write after a kill", stalls);
    print("start to ready", starts);
    return stalls;
  }

  /**
   * The latency guarantees that were missed.
   *
   * @param millis from each kill to the first write
   */
  static List<String> late(List<Long> millis) {
    if (millis.isEmpty()) {
      return List.of();
    }
    List<Long> sorted = millis.stream().sorted().toList();
    List<String> late = new ArrayList<>();
    if (median(sorted) > MEDIAN_MILLIS) {
      late.add(
          "first write after a kill: the median is %d ms, %d ms is the limit"
              .formatted(median(sorted), MEDIAN_MILLIS));
    }
    if (percentile99(sorted) > MOST_MILLIS) {
      late.add(
          "first write after a kill: the 99th percentile is %d ms, %d ms is the limit"
              .formatted(percentile99(sorted), MOST_MILLIS));
    }
    return List.copyOf(late);
  }

  private static long median(List<Long> sorted) {
    return sorted.get((sorted.size() - 1) / 2);
  }

  private static long percentile99(List<Long> sorted) {
    return sorted.get((sorted.size() * 99 + 99) / 100 - 1);
  }

  private void transfer(int times) throws InterruptedException {
    List<Long> gaps = new ArrayList<>();
    List<Long> calls = new ArrayList<>();
    try (TrivetClient client = Clusters.connect(cluster.endpoints())) {
      for (int time = 0; time < times; time++) {
        Thread.sleep(QUIET_MILLIS);
        NodeProcess leader = Leaders.find(cluster);
        int next = (cluster.nodes().indexOf(leader) + 1) % cluster.nodes().size();
        long begun = System.nanoTime();
        probe.mark(begun);
        client.cluster().transferLeader(cluster.nodes().get(next).name());
        calls.add((System.nanoTime() - begun) / 1_000_000);
        probe.firstSuccessMillis(TIMEOUT_MILLIS);
        Thread.sleep(AROUND_MILLIS);
        gaps.add(probe.longestGapMillis());
      }
    }
    print("longest gap around a transfer", gaps);
    print("the call that transfers", calls);
  }

  private static void print(String what, List<Long> millis) {
    if (millis.isEmpty()) {
      return;
    }
    List<Long> sorted = millis.stream().sorted().toList();
    System.out.printf(
        "%s: %d times, median %d ms, 99th percentile %d ms, longest %d ms%n",
        what, sorted.size(), median(sorted), percentile99(sorted), sorted.getLast());
  }
}
