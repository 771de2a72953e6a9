package dev.trivet.duties;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * The clocks of a runner. A duty's lateness is measured by the time for which the process has been
 * running, so that a pause of the process or its machine makes none overdue.
 *
 * <p>Thread-safe.
 */
final class DutyClock {
  /**
   * The most that counts of the time between two readings. Each step and each status reads the
   * clock, so a longer gap was a pause.
   */
  static final Duration LONGEST_GAP = Duration.ofSeconds(10);

  private final LongSupplier nanos;
  private final InstantSource wall;

  @GuardedBy("this") private long readNanos;

  @GuardedBy("this") private long runningNanos;

  DutyClock(LongSupplier nanos, InstantSource wall) {
    this.nanos = nanos;
    this.wall = wall;
    this.readNanos = nanos.getAsLong();
  }

  long nanos() {
    return nanos.getAsLong();
  }

  long wallMillis() {
    return wall.millis();
  }

  /** The time since this clock was created, without pauses. */
  synchronized long runningNanos() {
    long now = nanos.getAsLong();
    runningNanos += Math.clamp(now - readNanos, 0, LONGEST_GAP.toNanos());
    readNanos = now;
    return runningNanos;
  }
}
