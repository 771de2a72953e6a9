package dev.trivet.extents.moves;

import java.util.concurrent.TimeUnit;

/** Limits the combined rate of several copies. Thread-safe. */
final class Bandwidth {
  /** Time that was not used, as during an fsync, is credited up to this. */
  private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private long paidUntilNanos;

  Bandwidth(long nowNanos) {
    this.paidUntilNanos = nowNanos;
  }

  /**
   * Accounts for transferred bytes, and returns how many nanoseconds the caller must wait.
   *
   * @param bytesPerSecond 0 for no limit
   */
  synchronized long take(int bytes, long bytesPerSecond, long nowNanos) {
    if (bytesPerSecond == 0) {
      return 0;
    }
    long owed =
        Math.max(paidUntilNanos - nowNanos, -BURST_NANOS)
            + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
    paidUntilNanos = nowNanos + owed;
    return Math.max(0, owed);
  }
}
