package dev.trivet.client.internal.session;

import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/**
 * The retry loop of a session's calls, which are all idempotent. A call fails with SESSION_EXPIRED
 * if the session has ended or ends meanwhile. Blocking and thread-safe.
 */
public final class SessionRetries {
  /**
   * How long errors are retried unless the mode says otherwise, and how long a closing session
   * waits.
   */
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  /** After this long without a response, a mount retries at another node. */
  static final Duration ATTEMPT = Duration.ofSeconds(4);

  /**
   * A mount that gives up on a mutation is fenced, so it tolerates this many internal errors or
   * periods of {@link #PATIENCE}.
   */
  private static final int MUTATION_ROUNDS = 20;

  private static final long FIRST_PAUSE_MILLIS = 10;
  private static final long LONGEST_PAUSE_MILLIS = 300;

  /** What a call does while the cluster is unavailable. */
  public enum Mode {
    /**
     * Waits through an outage or a lockout of any length, until the session is closing. For mounts.
     */
    WAIT,
    /** Fails after {@link #PATIENCE}, all of which one attempt may use. For commands. */
    FAIL
  }

  /** One attempt of a call. */
  public interface Attempt<A> {
    /**
     * Blocks for the response.
     *
     * @param options have the deadline for an attempt that does not set its own
     */
    A make(CallOptions options) throws StatusException, InterruptedException;
  }

  final SessionClock clock;
  final Mode mode;
  final SessionListener listener;
  private final LongSupplier nanoTime;

  /**
   * Creates the loop of one session.
   *
   * @param nanoTime a monotonic clock that limits how long calls are retried
   */
  public SessionRetries(
      SessionClock clock, Mode mode, SessionListener listener, LongSupplier nanoTime) {
    this.clock = clock;
    this.mode = mode;
    this.listener = listener;
    this.nanoTime = nanoTime;
  }

  /** Whether a session retries this error. The client gets a new token for the retry if needed. */
  public static boolean isRetried(ErrorCode code) {
    return code.isTransient() || code.effect() == Effect.UNAUTHENTICATED;
  }

  /**
   * Whether a mutation that failed with this error may have been applied by one of its attempts.
   */
  public static boolean isUndecided(ErrorCode code) {
    return isRetried(code) || code == ErrorCode.INTERNAL;
  }

  /** Whether the cluster as a whole is unavailable or overloaded. */
  public static boolean isOutage(ErrorCode code) {
    return code.isTransient() && code != ErrorCode.EXTENT_UNAVAILABLE;
  }

  /**
   * Whether the cluster rejects the caller rather than the request. A mount waits that out, because
   * its password, user or role may be in the middle of a change.
   */
  static boolean isLockout(ErrorCode code) {
    return code.effect() == Effect.UNAUTHENTICATED
        || code == ErrorCode.AUTH_FAILED
        || code == ErrorCode.PERMISSION_DENIED;
  }

  /** Whether this error is retried without a limit. */
  boolean waitsOut(ErrorCode code) {
    return mode == Mode.WAIT && (isOutage(code) || isLockout(code));
  }

  <A> A run(String method, boolean isMutation, Attempt<A> attempt) {
    listener.callBegan(method);
    try {
      return retry(method, isMutation, attempt);
    } finally {
      listener.callEnded(method);
    }
  }

  private <A> A retry(String method, boolean isMutation, Attempt<A> attempt) {
    int roundsLeft = isMutation && mode == Mode.WAIT ? MUTATION_ROUNDS : 1;
    long since = nanoTime.getAsLong();
    long pauseMillis = FIRST_PAUSE_MILLIS;
    boolean lacksResponse = false;
    while (true) {
      requireLive();
      TrivetException error;
      try {
        Duration limit = mode == Mode.WAIT ? ATTEMPT : retryTimeLeft(since);
        A response = attempt.make(CallOptions.DEFAULT.withDeadlineAfter(limit));
        requireLive();
        return response;
      } catch (StatusRuntimeException e) {
        error = StatusMapper.of(e, true);
      } catch (StatusException e) {
        error = StatusMapper.of(e.getStatus().asRuntimeException(e.getTrailers()), true);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted in " + method, e);
      }

      requireRetriable(error, isMutation);
      lacksResponse |= error.code().effect() == Effect.UNKNOWN;
      if (waitsOut(error.code())) {
        since = nanoTime.getAsLong();
      } else if (error.code() == ErrorCode.INTERNAL || retryTimeLeft(since).isNegative()) {
        roundsLeft--;
        since = nanoTime.getAsLong();
        pauseMillis = LONGEST_PAUSE_MILLIS;
      }
      if (roundsLeft == 0 || clock.hasGivenUp()) {
        listener.givenUp(method, error);
        // The last attempt is not conclusive: an earlier one may have been applied.
        ErrorCode noResponse = isMutation ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.UNREACHABLE;
        throw lacksResponse
            ? noResponse.exception(method + " got no response: " + error.getMessage(), error)
            : error;
      }
      listener.retrying(method, error);
      pause(ThreadLocalRandom.current().nextLong(pauseMillis / 2, pauseMillis + 1), error);
      pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
    }
  }

  private Duration retryTimeLeft(long sinceNanos) {
    return PATIENCE.minusNanos(nanoTime.getAsLong() - sinceNanos);
  }

  private void requireRetriable(TrivetException error, boolean isMutation) {
    listener.attemptFailed();
    if (error.code() == ErrorCode.SESSION_EXPIRED) {
      clock.end();
      throw error;
    }
    requireLive();
    if (!waitsOut(error.code())
        && !(isMutation ? isUndecided(error.code()) : isRetried(error.code()))) {
      throw error;
    }
  }

  private void requireLive() {
    if (clock.isOver()) {
      throw ErrorCode.SESSION_EXPIRED.exception();
    }
  }

  /** Sleeps, or throws the error if the thread is interrupted. */
  static void pause(long millis, TrivetException error) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw error;
    }
  }
}
