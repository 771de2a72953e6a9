package dev.trivet.driver.csi.services;

import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Lets one call at a time work on each name. Not reentrant. */
final class NamedLocks {
  private static final Duration WAIT = Duration.ofSeconds(35);

  /** Releases the name when closed. */
  interface Held extends AutoCloseable {
    @Override
    void close();
  }

  private final Set<String> taken = new HashSet<>();

  /**
   * @param name says what is locked, as in "volume data"
   * @throws dev.trivet.errors.TrivetException OUTCOME_UNKNOWN if another call holds it for too long
   */
  synchronized Held lock(String name) {
    long end = System.nanoTime() + WAIT.toNanos();
    try {
      while (!taken.add(name)) {
        long left = end - System.nanoTime();
        if (left <= 0) {
          throw ErrorCode.OUTCOME_UNKNOWN.exception(
              "an earlier call for " + name + " is still running");
        }
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception("the CSI driver is stopping", e);
    }
    return () -> unlock(name);
  }

  private synchronized void unlock(String name) {
    taken.remove(name);
    notifyAll();
  }
}
