package dev.trivet.driver.docker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Repeats work through an election, or until another holder's session has ended. */
final class Retries {
  private static final Duration BACKOFF = Duration.ofMillis(250);

  /** Work that is safe to repeat. */
  interface Work<T extends @Nullable Object, E extends Exception> {
    T run() throws E;
  }

  private Retries() {}

  /**
   * @param limit after which no further attempt begins, and the last error is thrown
   */
  static <T, E extends Exception> T within(Duration limit, Work<T, E> work) throws E {
    return retry(Retries::mayPass, limit, work);
  }

  /** As {@link #within}, for one kind of failure. */
  static <T extends @Nullable Object, E extends Exception> T whileFailing(
      ErrorCode code, Duration limit, Work<T, E> work) throws E {
    return retry(code::equals, limit, work);
  }

  private static <T extends @Nullable Object, E extends Exception> T retry(
      Predicate<ErrorCode> mayPass, Duration limit, Work<T, E> work) throws E {
    long end = System.nanoTime() + limit.toNanos();
    while (true) {
      try {
        return work.run();
      } catch (TrivetException e) {
        if (!mayPass.test(e.code()) || System.nanoTime() - end >= 0) {
          throw e;
        }
        try {
          Thread.sleep(BACKOFF);
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          throw e;
        }
      }
    }
  }

  private static boolean mayPass(ErrorCode code) {
    return code.isTransient() || code == ErrorCode.VOLUME_IN_USE;
  }
}
