package dev.trivet.replicate.search;

import static java.util.Objects.requireNonNull;

import dev.trivet.replicate.Committed;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One seed of the search. Under writes and changes of the members, periods of faults alternate with
 * periods in which only a majority of the voters runs, and must commit. At the end, all members
 * catch up, start once more, and must have every acknowledged write.
 */
final class Seed {
  private static final int ROUNDS = 3;

  /** Only for a cluster that never recovers. */
  private static final Duration RECOVERY =
      Duration.ofSeconds(Integer.getInteger("trivet.search.recovery-seconds", 60));

  private final long seed;
  private final Random random;
  private final SearchCluster cluster;
  private final Faults faults;
  private final MemberChanges changes;
  private final AtomicInteger writes = new AtomicInteger();
  private final Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  Seed(long seed, Path directory) {
    this.seed = seed;
    // Neighboring seeds would otherwise begin with nearly the same numbers.
    this.random = new Random(new SplittableRandom(seed).nextLong());
    ReplicaTimings timings =
        new ReplicaTimings(
            20 + random.nextInt(100),
            Long.MAX_VALUE,
            512 << random.nextInt(4),
            Duration.ofMillis(300),
            Duration.ofSeconds(1));
    this.cluster = new SearchCluster(seed, directory, 3 + random.nextInt(7) / 3, timings);
    this.faults = new Faults(cluster, new Random(random.nextLong()));
    this.changes = new MemberChanges(cluster, new Random(random.nextLong()));
  }

  /**
   * Returns a summary.
   *
   * @throws AssertionError with the first failure. The directory then also has the messages
   */
  String run() throws IOException, InterruptedException {
    try (cluster) {
      try {
        search();
      } catch (AssertionError | IOException | RuntimeException e) {
        cluster.trace().write(cluster.directory().resolve("messages.txt"));
        Files.write(cluster.directory().resolve("threads.txt"), stacks());
        throw new AssertionError(
            "seed %d: %s; see %s".formatted(seed, e.getMessage(), cluster.directory()), e);
      } finally {
        faults.calm();
      }
    }
    return "seed %d: %d acknowledged writes, %d terms with a leader, %d nodes"
        .formatted(
            seed, acknowledged.size(), cluster.checker().leaderCount(), cluster.nodes().size());
  }

  private static List<String> stacks() {
    return Thread.getAllStackTraces().entrySet().stream()
        .flatMap(thread ->
            Stream.concat(
                Stream.of(thread.getKey().getName()),
                Stream.of(thread.getValue()).map(frame -> "    " + frame)))
        .toList();
  }

  private void search() throws IOException, InterruptedException {
    faults.calm();
    for (int round = 0; round < ROUNDS; round++) {
      // One that has missed the last period may miss this one too.
      for (String name : cluster.checker().committedVoters().members()) {
        if (round == 0 || random.nextInt(4) > 0) {
          cluster.node(name).start();
        }
      }
      injectFaults(Duration.ofMillis(1_500 + random.nextInt(2_500)));
      requireMajorityCommits();
    }
    requireAllCatchUp();
    for (SearchNode node : cluster.nodes()) {
      node.shutDown();
    }
    requireAllCatchUp();
    requireAcknowledgedWrites();
    cluster.throwFailure();
  }

  private void injectFaults(Duration period) throws IOException, InterruptedException {
    long end = System.nanoTime() + period.toNanos();
    int writePause = 2 + random.nextInt(30);
    int changePause = 1 + random.nextInt(300);
    int faultPause = 50 + random.nextInt(200);
    List<Thread> workers =
        List.of(
            repeatUntil(end, writePause, this::writeAtEachLeader),
            repeatUntil(end, changePause, changes::step),
            repeatUntil(end, faultPause, faults::step));
    for (Thread worker : workers) {
      if (!worker.join(RECOVERY)) {
        throw new AssertionError("a node does not start, stop or take a request");
      }
    }
    cluster.throwFailure();
  }

  private Thread repeatUntil(long endNanos, int pauseMillis, Step step) {
    return Thread.ofPlatform()
        .name("search-worker")
        .daemon()
        .start(() -> {
          try {
            while (System.nanoTime() - endNanos < 0) {
              step.run();
              Thread.sleep(ThreadLocalRandom.current().nextInt(2 * pauseMillis));
            }
          } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.fail("the search has failed: " + e, e);
          }
        });
  }

  private void writeAtEachLeader() {
    for (NodeProcess leader : cluster.leaders()) {
      var _ = write(leader);
    }
  }

  private CompletableFuture<Committed> write(NodeProcess leader) {
    int number = writes.incrementAndGet();
    return leader
        .replica()
        .propose(Cluster.command(number))
        .whenComplete((committed, _) -> {
          if (committed != null && !leader.isStopped()) {
            acknowledged.add(number);
          }
        });
  }

  /**
   * Leaves a random majority of the committed voters running. If one of them has a later
   * configuration, Raft requires a majority of that too, and as few more are started.
   */
  private void requireMajorityCommits() throws IOException, InterruptedException {
    Voters committed = cluster.checker().committedVoters();
    Set<String> majority = new TreeSet<>();
    committed.completeMajority(majority, random);
    cluster.trace().add("only %s run, of %s".formatted(majority, committed));
    for (SearchNode node : cluster.nodes()) {
      if (!majority.contains(node.name())) {
        node.crash(random.nextBoolean());
      }
    }
    faults.calm();
    await(
        "a majority " + majority + " of " + committed + " commits nothing",
        () -> {
          for (String name : List.copyOf(majority)) {
            SearchNode node = cluster.node(name);
            node.start();
            NodeProcess process = node.running();
            Voters known =
                process == null
                    ? cluster.checker().committedVoters()
                    : Voters.of(process.division().getRaftConf());
            if (known.index() > committed.index()) {
              known.completeMajority(majority, random);
            }
          }
          return commit() != null;
        });
  }

  /** Returns null if no leader commits a write soon. */
  private @Nullable Committed commit() throws InterruptedException {
    for (NodeProcess leader : cluster.leaders()) {
      try {
        return write(leader).get(1, TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException _) {
        // It may have lost the leadership.
      }
    }
    return null;
  }

  private void requireAllCatchUp() throws IOException, InterruptedException {
    cluster.trace().add("all members run");
    AtomicLong written = new AtomicLong(-1);
    await(
        "not all members catch up",
        () -> {
          Voters voters = cluster.checker().committedVoters();
          List<SearchNode> members =
              Stream.concat(voters.members().stream(), voters.former().stream())
                  .map(cluster::node)
                  .toList();
          for (SearchNode member : members) {
            member.start();
          }
          if (written.get() < 0) {
            Committed committed = commit();
            written.set(committed == null ? -1 : committed.index());
            return false;
          }
          return voters.former().isEmpty()
              && members.stream()
                  .map(SearchNode::running)
                  .allMatch(process ->
                      process != null && process.replica().appliedIndex() >= written.get());
        });
  }

  private void requireAcknowledgedWrites() {
    for (String name : cluster.checker().committedVoters().members()) {
      NodeProcess process = requireNonNull(cluster.node(name).running(), name);
      try (ReadView view = process.store().view()) {
        for (int number : acknowledged) {
          if (VolumeQueries.volume(view, Cluster.command(number).getCreateVolume().getName())
              == null) {
            throw new AssertionError("%s lacks the acknowledged write %d".formatted(name, number));
          }
        }
      }
    }
  }

  private void await(String failure, Condition condition) throws IOException, InterruptedException {
    long end = System.nanoTime() + RECOVERY.toNanos();
    while (!condition.holds()) {
      cluster.throwFailure();
      if (System.nanoTime() - end > 0) {
        cluster.running().forEach(process -> cluster.trace().add(process.division().toString()));
        List<String> removed =
            cluster.nodes().stream().filter(SearchNode::isRemoved).map(SearchNode::name).toList();
        throw new AssertionError(
            failure + (removed.isEmpty() ? "" : "; " + removed + " have exited as removed"));
      }
      Thread.sleep(10);
    }
  }
}
