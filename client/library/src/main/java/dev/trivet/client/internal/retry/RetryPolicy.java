package dev.trivet.client.internal.retry;

import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The retry budget and backoff of one operation. A read is retried whenever no node responded, a
 * write only if it was certainly not applied. Not thread-safe.
 */
public final class RetryPolicy {
  private static final long FIRST_PAUSE_MILLIS = 20;
  private static final long LONGEST_PAUSE_MILLIS = 500;

  private final Duration limit;
  private final boolean isWrite;
  private final Deadline.Ticker ticker;
  private Deadline deadline;
  private long pauseMillis = FIRST_PAUSE_MILLIS;

  public RetryPolicy(Duration limit, boolean isWrite) {
    this(limit, isWrite, Deadline.getSystemTicker());
  }

  public RetryPolicy(Duration limit, boolean isWrite, Deadline.Ticker ticker) {
    this.limit = limit;
    this.isWrite = isWrite;
    this.ticker = ticker;
    this.deadline = after(limit.toNanos());
  }

  private Deadline after(long nanos) {
    return Deadline.after(nanos, TimeUnit.NANOSECONDS, ticker);
  }

  /** The operation's deadline, which an attempt may use as its own. */
  Deadline deadline() {
    return deadline;
  }

  /**
   * The deadline for an attempt that starts now and may be followed by another. It gets half of the
   * timeout, so that a hung node cannot use all of it.
   */
  Deadline soon() {
    long attemptNanos = Math.max(1, limit.toNanos() / 2);
    return deadline.minimum(after(attemptNanos));
  }

  /** Resets the timeout and the backoff after progress. */
  public void renew() {
    deadline = after(limit.toNanos());
    pauseMillis = FIRST_PAUSE_MILLIS;
  }

  /**
   * The backoff before the next attempt, with jitter between half and all of the current interval,
   * so that clients that failed together do not retry together. Empty if the error must not be
   * retried or no time is left.
   */
  OptionalLong pauseMillis(ErrorCode code) {
    if (!isWorthRepeating(code) || deadline.timeRemaining(TimeUnit.MILLISECONDS) <= pauseMillis) {
      return OptionalLong.empty();
    }
    long pause = ThreadLocalRandom.current().nextLong(pauseMillis / 2, pauseMillis + 1);
    pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
    return OptionalLong.of(pause);
  }

  /**
   * Backs off before the next attempt.
   *
   * @throws TrivetException the error itself, if it must not be retried
   */
  public void pauseOrThrow(TrivetException error) {
    long pause = pauseMillis(error.code()).orElseThrow(() -> error);
    try {
      Thread.sleep(pause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw error;
    }
  }

  /** Whether a retry may succeed and is safe. */
  boolean isWorthRepeating(ErrorCode code) {
    return isWrite ? isPassing(code) : code.isTransient();
  }

  /** Whether the error is transient and means that nothing was applied. */
  public static boolean isPassing(ErrorCode code) {
    return code.effect() == Effect.NOT_APPLIED;
  }
}
