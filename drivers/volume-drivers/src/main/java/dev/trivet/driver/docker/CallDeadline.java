package dev.trivet.driver.docker;

import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The deadline for responding to one call of the Docker daemon, even if its work is unfinished. */
final class CallDeadline {
  private final Duration limit;
  private final long endNanos;

  CallDeadline(Duration limit) {
    this.limit = limit;
    this.endNanos = System.nanoTime() + limit.toNanos();
  }

  /**
   * Waits for work, which continues after a timeout.
   *
   * @param what names the work in the error's message
   * @throws dev.trivet.errors.TrivetException OUTCOME_UNKNOWN on a timeout; otherwise the work's
   *     own
   */
  <T> T await(CompletableFuture<T> work, String what) {
    try {
      return work.get(Math.max(0, endNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception(
          what
              + " has not finished after "
              + limit.toMillis()
              + " ms; it continues in the background, so retry",
          e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw ErrorCode.LOCAL_IO.exception(what + " failed: " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception("the volume driver is stopping", e);
    }
  }
}
