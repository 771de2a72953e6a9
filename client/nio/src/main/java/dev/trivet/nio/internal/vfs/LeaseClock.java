package dev.trivet.nio.internal.vfs;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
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

  /**
   * @param offsetNanos the wall clock minus the monotonic one, as of the last jump
   */
  private record Jumps(long offsetNanos, long skippedNanos) {}

  /** Without a lock, because the renewals share this clock with the program's virtual threads. */
  private final AtomicReference<Jumps> jumps;

  LeaseClock(LongSupplier nanoTime, LongSupplier wallMillis) {
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    this.jumps = new AtomicReference<>(new Jumps(wallNanos() - nanoTime.getAsLong(), 0));
  }

  private long wallNanos() {
    return TimeUnit.MILLISECONDS.toNanos(wallMillis.getAsLong());
  }

  @Override
  public long getAsLong() {
    while (true) {
      Jumps known = requireNonNull(jumps.get());
      long now = nanoTime.getAsLong();
      long jump = wallNanos() - now - known.offsetNanos();
      if (Math.abs(jump) <= TOLERANCE_NANOS) {
        return now + known.skippedNanos();
      }
      Jumps next = new Jumps(known.offsetNanos() + jump, known.skippedNanos() + Math.max(0, jump));
      if (jumps.compareAndSet(known, next)) {
        return now + next.skippedNanos();
      }
    }
  }
}
