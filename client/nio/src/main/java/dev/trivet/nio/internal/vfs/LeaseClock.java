package dev.trivet.nio.internal.vfs;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A monotonic clock that keeps counting while the machine is suspended, as {@link System#nanoTime}
 * may not. It adds each forward jump of the wall clock. A jump for any other reason only makes the
 * session uncertain until its next renewal. Thread-safe.
 */
final class LeaseClock implements LongSupplier {
  /** Above the wall clock's resolution, and far below the session's margin. */
  private static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;

  /** The wall clock minus the monotonic one, as of the last jump. */
  @GuardedBy("this") private long offsetNanos;

  @GuardedBy("this") private long skippedNanos;

  LeaseClock(LongSupplier nanoTime, LongSupplier wallMillis) {
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    this.offsetNanos = TimeUnit.MILLISECONDS.toNanos(wallMillis.getAsLong()) - nanoTime.getAsLong();
  }

  @Override
  public synchronized long getAsLong() {
    long now = nanoTime.getAsLong();
    long jump = TimeUnit.MILLISECONDS.toNanos(wallMillis.getAsLong()) - now - offsetNanos;
    if (Math.abs(jump) > TOLERANCE_NANOS) {
      offsetNanos += jump;
      skippedNanos += Math.max(0, jump);
    }
    return now + skippedNanos;
  }
}
