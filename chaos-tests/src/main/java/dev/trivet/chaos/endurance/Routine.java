package dev.trivet.chaos.endurance;

import dev.trivet.chaos.control.Leaders;
import dev.trivet.chaos.control.Processes;
import dev.trivet.chaos.report.Run;
import dev.trivet.chaos.report.Trend;
import dev.trivet.chaos.workload.S3Load;
import dev.trivet.chaos.workload.database.Pgbench;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The activities of an endurance run, each on its own thread. The mount and the first node are
 * never restarted, so that their leaks add up.
 */
final class Routine {
  private static final int KEPT_SNAPSHOTS = 3;
  private static final int KEPT_OBJECTS = 1000;

  /** Objects that stay in the store, that are packed, and that have extents of their own. */
  private static final List<Integer> OBJECT_BYTES =
      List.of(300, 4 << 10, 40 << 10, 100 << 10, 500 << 10);

  private interface Step {
    void run(int number) throws IOException, InterruptedException;
  }

  private final Endurance.Plan plan;
  private final LocalCluster cluster;
  private final Pgbench database;
  private final S3Load objects;
  private final Path directory;
  private final Samples samples;
  private final List<Run.Inflicted> faults = new CopyOnWriteArrayList<>();
  private final AtomicLong rotations = new AtomicLong();

  /** Held while a node's process is sampled, ended or started. */
  private final Object processLock = new Object();

  private volatile long transactionsBeforeBackup;

  Routine(
      Endurance.Plan plan, LocalCluster cluster, Pgbench database, S3Load objects, Path directory)
      throws IOException {
    this.plan = plan;
    this.cluster = cluster;
    this.database = database;
    this.objects = objects;
    this.directory = directory;
    this.samples = new Samples(directory.resolve("samples.tsv"));
    Files.writeString(directory.resolve("key"), UUID.randomUUID().toString());
  }

  List<Trend> trends() {
    return samples.trends();
  }

  List<Run.Inflicted> faults() {
    return List.copyOf(faults);
  }

  /** The transactions that were committed when the last backup began. */
  long transactionsBeforeBackup() {
    return transactionsBeforeBackup;
  }

  /** Returns at the end of the plan, or throws the first failure. */
  void run() throws IOException, InterruptedException {
    List<Callable<Boolean>> activities =
        List.of(
            every(0, 0, this::rotateObject),
            every(0, 0.25, _ -> sample()),
            every(2.5, 5, _ -> sampleHeaps()),
            every(0.5, 1, this::snapshot),
            every(4, 5, _ -> backUp()),
            // Soon after a backup has begun.
            every(4.2, 10, this::fault));
    try (ExecutorService threads = Executors.newFixedThreadPool(activities.size())) {
      CompletionService<Boolean> ended = new ExecutorCompletionService<>(threads);
      for (Callable<Boolean> activity : activities) {
        var _ = ended.submit(activity);
      }
      try {
        for (int i = 0; i < activities.size(); i++) {
          ended.take().get();
        }
      } catch (ExecutionException e) {
        throw new IOException(e.getCause());
      } finally {
        threads.shutdownNow();
      }
    }
  }

  /** Repeats a step until the plan ends. Its first time and its period are in rounds. */
  private Callable<Boolean> every(double first, double period, Step step) {
    return () -> {
      for (int number = 0; ; number++) {
        double due = (first + number * period) * plan.roundSeconds();
        if (Math.max(due, samples.seconds()) >= plan.seconds()) {
          return true;
        }
        Thread.sleep(Math.max(0, (long) (1000 * (due - samples.seconds()))));
        step.run(number);
      }
    };
  }

  private void rotateObject(int number) throws IOException, InterruptedException {
    if (objects.rotate(OBJECT_BYTES.get(number % OBJECT_BYTES.size()), KEPT_OBJECTS)) {
      rotations.incrementAndGet();
    }
    // Leaves most of the machine to the database.
    Thread.sleep(Duration.ofMillis(100));
  }

  private void sample() throws IOException, InterruptedException {
    for (NodeProcess node : cluster.nodes()) {
      synchronized (processLock) {
        if (node.isRunning()) {
          samples.process(node.name(), node.pid());
        }
      }
      samples.disk(node.name(), node.directory());
    }
    samples.process("mount", database.mount().process().pid());
    samples.rate("Transactions per second", "pgbench", database.nextTransactionId());
    samples.rate("Objects written, read and deleted per second", "S3", rotations.get());
  }

  private void sampleHeaps() throws IOException, InterruptedException {
    NodeProcess first = cluster.nodes().getFirst();
    samples.liveHeap(first.name(), first.pid());
    samples.liveHeap("mount", database.mount().process().pid());
  }

  private void snapshot(int number) throws IOException, InterruptedException {
    String prefix = database.mount().volume() + "@s";
    trivet(List.of("volume", "snapshot", "create", prefix + number));
    if (number >= KEPT_SNAPSHOTS) {
      trivet(List.of("volume", "snapshot", "rm", prefix + (number - KEPT_SNAPSHOTS)));
    }
  }

  private void backUp() throws IOException, InterruptedException {
    transactionsBeforeBackup = database.transactions();
    backup("create");
    backup("prune", "--keep-last=2");
    samples.disk("backups", directory.resolve("repository"));
    report("backed up at least " + transactionsBeforeBackup + " transactions, and pruned");
  }

  void backup(String... words) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("backup"));
    arguments.addAll(List.of(words));
    arguments.add("--repo=" + directory.resolve("repository"));
    arguments.add("--repo-key-file=" + directory.resolve("key"));
    trivet(arguments);
  }

  void trivet(List<String> words) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(words);
    arguments.add("--endpoints=" + String.join(",", cluster.endpoints()));
    arguments.add("--timeout=60");
    var _ = Processes.trivet(cluster.nodes().getFirst(), List.of(), arguments);
  }

  /** In turn, kills a node (the leader, unless that is the first) and freezes the leader. */
  private void fault(int number) throws IOException, InterruptedException {
    NodeProcess leader = Leaders.find(cluster);
    boolean isKill = number % 2 == 0;
    NodeProcess node =
        isKill && leader == cluster.nodes().getFirst() ? cluster.nodes().getLast() : leader;
    double began = samples.seconds();
    if (isKill) {
      synchronized (processLock) {
        node.kill();
      }
      Thread.sleep(Duration.ofSeconds(plan.roundSeconds()));
      synchronized (processLock) {
        cluster.start(node);
        samples.recordRestart(node.name());
      }
    } else {
      node.pause();
      try {
        Thread.sleep(Duration.ofSeconds(plan.roundSeconds()).dividedBy(4));
      } finally {
        node.resume();
      }
    }
    double ended = samples.seconds();
    cluster.awaitReady(Duration.ofMinutes(5));
    database.awaitProgress();
    String kind = isKill ? "kill" : "pause";
    faults.add(
        new Run.Inflicted(
            kind, began, ended, List.of(node.name()), List.of(), samples.seconds() - ended));
    report(
        "recovered from a %s of %s, %s"
            .formatted(kind, node.name(), node == leader ? "the leader" : "a follower"));
  }

  private void report(String line) {
    System.out.printf("%5.0f s  %s%n", samples.seconds(), line);
  }
}
