package dev.trivet.backup.repository;

import dev.trivet.parallel.Workers;
import java.time.Duration;

/** Limits the average rate of transfers that several threads make, one file at a time. */
public final class RateLimit {
  private final long bytesPerSecond;
  private long paidUntilNanos = System.nanoTime();

  /**
   * @param bytesPerSecond 0 for no limit
   */
  public RateLimit(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  void await(long bytes) {
    Workers.sleep(Duration.ofNanos(reserve(bytes, System.nanoTime())));
  }

  /** How many nanoseconds the caller must wait. Idle time earns no credit. */
  synchronized long reserve(long bytes, long nowNanos) {
    if (bytesPerSecond == 0) {
      return 0;
    }
    long waitNanos = Math.max(0, paidUntilNanos - nowNanos) + (long) (bytes * 1e9 / bytesPerSecond);
    paidUntilNanos = nowNanos + waitNanos;
    return waitNanos;
  }
}
