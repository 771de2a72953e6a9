package dev.trivet.chaos.large;

import dev.trivet.chaos.control.Leaders;
import dev.trivet.chaos.control.Processes;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Replaces the disk of one of three nodes while clients write and read objects. A scrub then checks
 * every copy, and the new node must return every acknowledged write.
 */
public final class ReplacementRun {
  private static final int CLIENTS = 2;

  /** Large enough for an extent. */
  private static final int OBJECT_BYTES = 100_000;

  /** Limits the load to 40 writes a second, so that a long run does not fill the disk. */
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final Figures figures = new Figures();
  private final AtomicInteger writes = new AtomicInteger();
  private volatile boolean isOver;

  private ReplacementRun() {}

  /** Generates the data and runs the replacement. Any failed request fails the run. */
  public static Figures measure(DataSet data, Path directory, List<String> jvmFlags)
      throws IOException, InterruptedException {
    ReplacementRun run = new ReplacementRun();
    run.figures.put("Extents on each of three nodes", data.extents());
    try (LocalCluster cluster = LocalCluster.of(Generator.generate(data, 3, directory), jvmFlags)) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(5));
      NodeProcess leader = Leaders.find(cluster);
      NodeProcess replaced =
          cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
      replaced.kill();
      Files.move(replaced.directory(), directory.resolve("lost"));
      cluster.start(replaced);
      try (DataClient client = new DataClient(data, leader.endpoint())) {
        run.addUnderLoad(
            client,
            () -> Processes.trivet(leader, jvmFlags, List.of("cluster", "add", replaced.name())));
      }
      run.check(data, replaced, jvmFlags);
    }
    return run.figures;
  }

  private void addUnderLoad(DataClient client, Figures.Step add)
      throws IOException, InterruptedException {
    figures.timeUntil(
        "Until the empty node asks to join",
        () ->
            client.trivet().cluster().status().getMembersList().stream()
                .anyMatch(member -> member.getRole().equals("WAITING")));
    try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
      List<Future<Long>> loads =
          Stream.generate(() -> threads.submit(() -> load(client))).limit(CLIENTS).toList();
      try {
        figures.time("From 'cluster add' until it votes", add);
      } finally {
        isOver = true;
      }
      long slowestNanos = 0;
      for (Future<Long> load : loads) {
        slowestNanos = Math.max(slowestNanos, load.get());
      }
      figures.put("Objects written meanwhile", writes.get());
      figures.put("The slowest write, ms", slowestNanos / 1e6);
    } catch (ExecutionException e) {
      throw new IOException("a client failed", e);
    }
  }

  /** Returns the nanoseconds of the slowest write. */
  private long load(DataClient client) throws IOException, InterruptedException {
    long slowest = 0;
    while (!isOver) {
      int number = writes.getAndIncrement();
      long began = System.nanoTime();
      var _ =
          client
              .trivet()
              .blobs()
              .put(
                  DataSet.BUCKET,
                  "load/" + number,
                  () -> new ByteArrayInputStream(content(number)));
      slowest = Math.max(slowest, System.nanoTime() - began);
      client.checkObject("load/" + number, content(number));
      Thread.sleep(PAUSE);
    }
    return slowest;
  }

  private void check(DataSet data, NodeProcess replaced, List<String> jvmFlags)
      throws IOException, InterruptedException {
    figures.put("Live heap of the new node, MiB", Processes.liveHeapMebibytes(replaced.pid()));
    figures.put(
        "Its peak resident memory, MiB", Processes.statusMebibytes(replaced.pid(), "VmHWM"));
    try (DataClient client = new DataClient(data, replaced.endpoint());
        Stream<Path> files = Files.walk(replaced.directory().resolve("extents"))) {
      figures.timeUntil("After the load, until no copy is missing", client::hasAllExtents);
      figures.put(
          "Extent files on the new node", (double) files.filter(Files::isRegularFile).count());
      client.checkObjects();
      for (int number = 0; number < writes.get(); number++) {
        client.checkObject("load/" + number, content(number));
      }
    }
    figures.time(
        "Scrub of all three",
        () -> Processes.trivet(replaced, jvmFlags, List.of("scrub", "start", "--wait")));
  }

  private static byte[] content(int number) {
    return Arrays.copyOf(DataSet.objectContent(number), OBJECT_BYTES);
  }
}
