package dev.trivet.duties;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Lets a long step show that it is not stalled. Thread-safe, and cheap enough for inner loops. */
public final class Progress {
  private final AtomicLong count = new AtomicLong();
  private volatile Duration allowance = Duration.ZERO;

  /** Records that the step has advanced, or is deliberately waiting for something else. */
  public void note() {
    count.incrementAndGet();
  }

  /**
   * Announces a call that cannot report progress and may take this long. It adds to the duty's
   * limit until the step ends.
   */
  public void allow(Duration extra) {
    allowance = extra;
    note();
  }

  long count() {
    return count.get();
  }

  Duration allowance() {
    return allowance;
  }
}
