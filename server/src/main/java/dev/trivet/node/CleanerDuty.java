package dev.trivet.node;

import dev.trivet.cleaner.Cleaner;
import dev.trivet.cleaner.CleanerPolicy;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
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
import org.jspecify.annotations.Nullable;

/**
 * Runs the cleaner on a thread of its own, a quarter of the time at most unless space is short.
 * While commits arrive, that is the quarter which all background work shares.
 */
final class CleanerDuty implements AutoCloseable {
  private static final Duration POLL = Duration.ofSeconds(2);
  private static final int REST_PER_WORK = 3;

  /** A step that waited for an election or a stalled disk is no reason for a long rest. */
  private static final long MAX_REST_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Cleaner cleaner;
  private final ExtentStorage extents;
  private final Duty duty = Duty.named("cleaner", Schedule.every(POLL)).paced(this::work);

  /** Held during a step, which must not outlive the store. */
  private final Semaphore stepping = new Semaphore(1);

  /** The rest since the last step; null if there is none. Confined to the duty's thread. */
  private @Nullable Rest rest;

  /** How much longer than planned the cleaner has rested. Confined to the duty's thread. */
  private long restedNanos;

  private record Rest(long beganNanos, long lengthNanos) {}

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

  /** Takes one step of the cleaner, and returns the pause before the next. */
  private Duration work() throws InterruptedException {
    endRest();
    long began = System.nanoTime();
    if (!step()) {
      restedNanos = 0;
      return POLL;
    }
    if (cleaner.isUrgent()) {
      return Duration.ZERO;
    }
    long ended = System.nanoTime();
    long restNanos = Math.min(REST_PER_WORK * (ended - began), MAX_REST_NANOS);
    rest = new Rest(ended, restNanos);
    return Duration.ofNanos(Math.max(0, restNanos - restedNanos));
  }

  private void endRest() {
    Rest last = rest;
    rest = null;
    if (last != null) {
      extents.giveWay();
      // Giving way counts as rest, or the cleaner would fall behind a busy database.
      long surplusNanos = System.nanoTime() - last.beganNanos() - last.lengthNanos();
      restedNanos = Math.clamp(restedNanos + surplusNanos, 0, MAX_REST_NANOS);
    }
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
