package dev.trivet.demo;

import dev.trivet.errors.TrivetException;
import java.time.Duration;

/** Retries an idempotent action until it succeeds. On a busy machine, nodes are slow at first. */
final class Retrying {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final long PAUSE_MILLIS = 200;

  private Retrying() {}

  /** Throws the last error after the timeout, or at once if it is not retryable. */
  static void run(Runnable idempotent) throws InterruptedException {
    long end = System.nanoTime() + LIMIT.toNanos();
    while (true) {
      try {
        idempotent.run();
        return;
      } catch (TrivetException e) {
        if (!e.code().isTransient() || System.nanoTime() > end) {
          throw e;
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    }
  }
}
