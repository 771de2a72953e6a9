package dev.trivet.chaos.bench;

import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.Leaders;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.etcd.DefragmentRequest;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.StatusRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Measures what a file or an object costs every member, however many there are: bytes in the store
 * and CPU time. Each kind is created twice, and the first round only warms up the nodes.
 */
public final class MetadataCost {
  private static final String BUCKET = "metadata";
  private static final int WRITERS = 16;
  private static final int SMALL_BYTES = 4 << 10;

  /** Just too large to be stored inline. */
  private static final int EXTENT_BYTES = 65 << 10;

  /** The cleaner moves inline data to extents after ten seconds at rest. */
  private static final Duration CLEANER_WAIT = Duration.ofSeconds(20);

  private final LocalCluster cluster;

  private interface Creation {
    void create(String name) throws IOException;
  }

  private MetadataCost(LocalCluster cluster) {
    this.cluster = cluster;
  }

  public static void main(String[] arguments)
      throws IOException, InterruptedException, ExecutionException {
    Descendants.endWithThisProcess();
    if (arguments.length != 2 || !arguments[0].matches("[1-9][0-9]{2,8}")) {
      System.err.println("usage: trivet chaos metadata COUNT DIR (COUNT is at least 100)");
      System.exit(2);
    }
    int count = Integer.parseInt(arguments[0]);
    Path directory = Files.createDirectories(Path.of(arguments[1]));
    // The time of a compiler thread could not be subtracted after it has exited.
    try (LocalCluster cluster =
        LocalCluster.at(directory, 3, List.of("-XX:-UseDynamicNumberOfCompilerThreads"))) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(3));
      MetadataCost cost = new MetadataCost(cluster);
      cost.ofFiles(count, directory);
      cost.ofObjects(count / 2, SMALL_BYTES);
      cost.ofObjects(count / 5, EXTENT_BYTES);
    }
  }

  private void ofFiles(int count, Path directory)
      throws IOException, InterruptedException, ExecutionException {
    Path volume = directory.resolve("volume");
    try (var _ =
        new WorkloadMount(
            "files",
            cluster.endpoints(),
            Clusters.java(),
            volume,
            directory.resolve("mount.log"))) {
      measure(
          "files of 4 KiB",
          count,
          CLEANER_WAIT,
          name -> Files.write(volume.resolve(name), randomBytes(SMALL_BYTES)));
    }
  }

  private void ofObjects(int count, int bytes)
      throws IOException, InterruptedException, ExecutionException {
    try (TrivetClient client = connect(cluster.endpoints())) {
      client.blobs().ensureBucket(BUCKET);
      measure(
          "objects of " + (bytes >> 10) + " KiB",
          count,
          bytes == SMALL_BYTES ? CLEANER_WAIT : Duration.ZERO,
          name ->
              client.blobs().put(BUCKET, name, () -> new ByteArrayInputStream(randomBytes(bytes))));
    }
  }

  private void measure(String kind, int count, Duration rest, Creation creation)
      throws IOException, InterruptedException, ExecutionException {
    NodeProcess leader = Leaders.find(cluster);
    NodeProcess follower =
        cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
    long storeBefore = storeBytes(follower);
    create(count, creation);
    long leaderBefore = cpuNanos(leader);
    long followerBefore = cpuNanos(follower);
    create(count, creation);
    long leaderNanos = cpuNanos(leader) - leaderBefore;
    long followerNanos = cpuNanos(follower) - followerBefore;
    System.out.printf(
        "%,d %s: each takes %,d bytes of the store, %.2f ms of CPU time on the leader and %.2f ms on a follower%n",
        2 * count,
        kind,
        (settledStoreBytes(follower, rest) - storeBefore) / (2L * count),
        leaderNanos / 1e6 / count,
        followerNanos / 1e6 / count);
  }

  private static void create(int count, Creation creation)
      throws InterruptedException, ExecutionException {
    AtomicInteger left = new AtomicInteger(count);
    Callable<Boolean> writer =
        () -> {
          while (left.getAndDecrement() > 0) {
            creation.create(UUID.randomUUID().toString());
          }
          return true;
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
      for (Future<Boolean> result : threads.invokeAll(Collections.nCopies(WRITERS, writer))) {
        result.get();
      }
    }
  }

  /** Waits until the store stops shrinking, because the cleaner may need several intervals. */
  private static long settledStoreBytes(NodeProcess node, Duration interval)
      throws InterruptedException {
    long previous;
    long current = Long.MAX_VALUE;
    do {
      Thread.sleep(interval);
      previous = current;
      current = storeBytes(node);
    } while (current < 0.99 * previous);
    return current;
  }

  /** The size after a full compaction. */
  private static long storeBytes(NodeProcess node) {
    try (TrivetClient client = connect(List.of(node.endpoint()))) {
      var maintenance =
          MaintenanceGrpc.newBlockingStub(client.channel()).withDeadlineAfter(10, TimeUnit.MINUTES);
      var _ = maintenance.defragment(DefragmentRequest.getDefaultInstance());
      return maintenance.status(StatusRequest.getDefaultInstance()).getDbSize();
    }
  }

  /** Without the JIT compiler, which is idle in a node that has run for a while. */
  private static long cpuNanos(NodeProcess node) throws IOException {
    long nanos =
        ProcessHandle.of(node.pid())
            .orElseThrow()
            .info()
            .totalCpuDuration()
            .orElseThrow()
            .toNanos();
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + node.pid() + "/task"))) {
      return nanos - threads.mapToLong(MetadataCost::compilerNanos).sum();
    }
  }

  private static long compilerNanos(Path thread) {
    try {
      String[] stat = Files.readString(thread.resolve("stat")).split("\\) ", 2);
      if (!stat[0].contains(" CompilerThre")) {
        return 0;
      }
      // utime and stime, in ticks of 10 ms.
      String[] fields = stat[1].split(" ", -1);
      return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * 10_000_000;
    } catch (IOException _) {
      // It has exited, so it was no compiler thread.
      return 0;
    }
  }

  private static TrivetClient connect(List<String> endpoints) {
    return Clusters.builder(endpoints).deadline(Duration.ofSeconds(30)).connect();
  }

  private static byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    ThreadLocalRandom.current().nextBytes(bytes);
    return bytes;
  }
}
