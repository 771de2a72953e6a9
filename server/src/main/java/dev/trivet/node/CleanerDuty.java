package dev.trivet.node;

import dev.trivet.cleaner.Cleaner;
import dev.trivet.cleaner.CleanerPolicy;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.replicate.CommandLog;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Runs the cleaner on a thread of its own, a quarter of the time at most unless space is short.
 * While commits arrive, that is the quarter which all background work shares.
 */
final class CleanerDuty implements AutoCloseable {
  private static final Duration POLL = Duration.ofSeconds(2);
  private static final int REST_PER_WORK = 3;

  /** How often a cleaner that never runs out of work reports what it keeps putting off. */
  private static final Duration CHECK_PERIOD = Duration.ofMinutes(1);

  /** A step that waited for an election or a stalled disk is no reason for a long rest. */
  private static final long MAX_REST_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Cleaner cleaner;
  private final ExtentStorage extents;
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("cleaner", Schedule.every(POLL)).showing(progress).running(this::work);

  /** Held during a step, which must not outlive the store. */
  private final Semaphore stepping = new Semaphore(1);

  CleanerDuty(Store store, CommandLog log, ExtentStorage extents, DiskSpace disk) {
    this.extents = extents;
    InstantSource monotonic = () -> Instant.EPOCH.plusNanos(System.nanoTime());
    this.cleaner = new Cleaner(store, log, extents, disk, monotonic, CleanerPolicy.DEFAULT);
  }

  void addMetrics(MetricsPage page) {
    cleaner.addMetrics(page);
  }

  void start(DutyRunner runner) {
    runner.start(duty);
  }

  @Override
  public void close() {
    duty.close();
    stepping.acquireUninterruptibly();
    stepping.release();
  }

  /**
   * Works until nothing is due, so that a pass which always fails midway never counts as a success.
   * Nor does the wait for the next retry of such a pass.
   */
  private void work() throws InterruptedException {
    long began = System.nanoTime();
    long checkAt = began + CHECK_PERIOD.toNanos();
    long restedNanos = 0;
    while (step()) {
      progress.note();
      if (!cleaner.isUrgent()) {
        long ended = System.nanoTime();
        long restNanos = Math.min(REST_PER_WORK * (ended - began), MAX_REST_NANOS);
        TimeUnit.NANOSECONDS.sleep(restNanos - restedNanos);
        extents.giveWay();
        // Giving way counts as rest, or the cleaner would fall behind a busy database.
        restedNanos =
            Math.clamp(restedNanos + System.nanoTime() - ended - restNanos, 0, MAX_REST_NANOS);
      }
      began = System.nanoTime();
      if (began - checkAt >= 0) {
        cleaner.requireNothingStuck();
        checkAt = began + CHECK_PERIOD.toNanos();
      }
    }
    cleaner.requireNothingStuck();
  }

  private boolean step() throws InterruptedException {
    stepping.acquire();
    try {
      return cleaner.step();
    } finally {
      stepping.release();
    }
  }
}
