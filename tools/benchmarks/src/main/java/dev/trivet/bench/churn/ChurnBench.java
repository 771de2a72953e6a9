package dev.trivet.bench.churn;

import dev.trivet.bench.ProcessUsage;
import dev.trivet.bench.wire.Access;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.KVGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * One run. It deletes what an earlier run left, creates the watches and then the objects, and runs
 * all loads together for the requested time. At the end the watchers must have received every
 * event.
 *
 * <p>The caller's thread waits and reads the servers' sizes. Everything else runs on the wire's.
 */
public final class ChurnBench {
  private static final long PREPARE_SECONDS = 60;
  private static final int SLOWEST_CREATED_PER_SECOND = 20;
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration EVENT_TIMEOUT = Duration.ofSeconds(20);
  private static final double BYTES_PER_MIB = 1 << 20;

  private final ChurnLoad load;
  private final WireClient wire;
  private final Connections connections;
  private final Tally tally = new Tally();
  private final List<Watcher> watchers = new ArrayList<>();
  private final Writers writers;
  private final Lists lists;

  private ChurnBench(ChurnLoad load, WireClient wire) {
    this.load = load;
    this.wire = wire;
    this.connections = new Connections(wire, load.endpoints(), load.connections());
    this.writers = new Writers(load, connections, tally, this::acknowledged);
    this.lists = new Lists(connections, tally);
  }

  /**
   * Runs the load and blocks until it is over.
   *
   * @param rows given each sample when it is taken
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if the run cannot be prepared, or nothing
   *     was written in it
   */
  public static ChurnVerdict run(ChurnLoad load, Access access, Consumer<ChurnSample> rows)
      throws InterruptedException {
    try (WireClient wire = new WireClient(access)) {
      ChurnBench bench = new ChurnBench(load, wire);
      long empty = bench.clear();
      bench.watch(empty);
      bench.fill();
      wire.execute(() -> bench.begin(empty));
      Thread.sleep(load.timing().warmup());
      wire.execute(bench.tally::forget);
      List<ChurnSample> samples = bench.measure(rows);
      bench.end();
      ChurnVerdict verdict = wire.run(() -> bench.tally.verdict(samples));
      if (verdict.violations() == 0
          && samples.stream().allMatch(sample -> sample.writesPerSecond() == 0)) {
        throw ErrorCode.UNREACHABLE.exception(
            "nothing was written in " + load.timing().measured() + ": " + verdict.firstFailure());
      }
      return verdict;
    }
  }

  /** Deletes all objects, and returns the revision at which there are none. */
  private long clear() throws InterruptedException {
    CompletableFuture<Long> revision = new CompletableFuture<>();
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder().setKey(Pods.PREFIX).setRangeEnd(Pods.END).build();
    wire.execute(() ->
        ChurnResponse.call(
            connections.next(),
            KVGrpc.getDeleteRangeMethod(),
            request,
            response -> revision.complete(response.getHeader().getRevision()),
            failure -> revision.completeExceptionally(ErrorCode.UNREACHABLE.exception(failure))));
    try {
      return revision.get(PREPARE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw ErrorCode.UNREACHABLE.exception("failed to delete the keys of an earlier run", e);
    }
  }

  private void watch(long empty) throws InterruptedException {
    CountDownLatch created = new CountDownLatch(load.watchers());
    wire.execute(() -> {
      for (int number = 0; number < load.watchers(); number++) {
        WatchCheck check = new WatchCheck(empty, tally::violated);
        watchers.add(new Watcher(connections, tally, check, created));
      }
      watchers.forEach(Watcher::open);
    });
    await(created, PREPARE_SECONDS, "the watches were not made");
  }

  private void fill() throws InterruptedException {
    wire.execute(writers::fill);
    await(
        writers.filled(),
        PREPARE_SECONDS + load.objects() / SLOWEST_CREATED_PER_SECOND,
        "the objects were not created");
  }

  private void await(CountDownLatch latch, long seconds, String otherwise)
      throws InterruptedException {
    if (!latch.await(seconds, TimeUnit.SECONDS)) {
      String first = wire.run(() -> tally.verdict(List.of()).firstFailure());
      throw ErrorCode.UNREACHABLE.exception(otherwise + " in " + seconds + " s: " + first);
    }
  }

  private void begin(long empty) {
    writers.begin();
    Compactor compactor = new Compactor(empty, connections, tally);
    connections.every(load.compactEvery(), compactor::compact);
    if (load.listsPerMinute() > 0) {
      connections.every(MINUTE.dividedBy(load.listsPerMinute()), lists::begin);
    }
    if (load.progressEvery().isPositive()) {
      connections.every(load.progressEvery(), () -> watchers.forEach(Watcher::requestProgress));
    }
  }

  private void acknowledged(long revision) {
    watchers.forEach(watcher -> watcher.acknowledged(revision));
  }

  private List<ChurnSample> measure(Consumer<ChurnSample> rows) throws InterruptedException {
    Duration measured = load.timing().measured();
    long count = load.samples();
    Duration each = measured.dividedBy(count);
    List<ChurnSample> samples = new ArrayList<>();
    long beganNanos = System.nanoTime();
    double last = 0;
    for (int number = 1; number <= count; number++) {
      long dueNanos = beganNanos + each.multipliedBy(number).toNanos();
      Thread.sleep(Duration.ofNanos(Math.max(0, dueNanos - System.nanoTime())));
      DiskUsage disk = DiskUsage.of(load.directories());
      ProcessUsage servers = ProcessUsage.of(load.timing().pids());
      double seconds = (System.nanoTime() - beganNanos) / 1e9;
      Tally.Measured now =
          new Tally.Measured(
              seconds,
              seconds - last,
              disk.bytes() / BYTES_PER_MIB,
              disk.largestBytes() / BYTES_PER_MIB,
              servers.residentBytes() / BYTES_PER_MIB);
      ChurnSample sample = wire.run(() -> tally.sample(now));
      last = seconds;
      samples.add(sample);
      rows.accept(sample);
    }
    return samples;
  }

  /** Waits for the writes in flight, and for the watchers to receive their events. */
  private void end() throws InterruptedException {
    wire.execute(writers::stop);
    wire.await(this::isOver, EVENT_TIMEOUT);
    wire.execute(this::stop);
  }

  private boolean isOver() {
    return writers.isQuiet() && watchers.stream().allMatch(Watcher::hasAll);
  }

  private void stop() {
    connections.stop();
    if (!writers.isQuiet()) {
      tally.failed("writes got no response within " + EVENT_TIMEOUT);
    }
    for (Watcher watcher : watchers) {
      if (!watcher.hasAll()) {
        tally.violated(
            new Violation(
                Violation.Kind.MISSED,
                "a watcher did not receive all writes within " + EVENT_TIMEOUT + " of the end"));
      }
    }
  }
}
