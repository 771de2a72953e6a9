package dev.trivet.chaos.environment;

import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls until a condition holds. */
public final class Waiting {
  private static final long POLL_MILLIS = 50;
  private static final Duration FIRST_CALL = Duration.ofMinutes(1);

  private Waiting() {}

  /**
   * Waits for a result.
   *
   * @param what is waited for, for the message
   * @param request is retried if it throws {@link TrivetException}
   * @throws IllegalStateException on a timeout
   */
  public static <T> T untilPresent(String what, Duration limit, Supplier<Optional<T>> request)
      throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    String failure = "";
    while (System.nanoTime() < end) {
      try {
        Optional<T> response = request.get();
        if (response.isPresent()) {
          return response.get();
        }
        failure = "";
      } catch (TrivetException e) {
        failure = ": " + e.getMessage();
      }
      Thread.sleep(POLL_MILLIS);
    }
    throw new IllegalStateException("not after " + limit.toSeconds() + " s: " + what + failure);
  }

  /** Waits until a condition holds; otherwise as {@link #untilPresent}. */
  public static void until(String what, Duration limit, BooleanSupplier request)
      throws InterruptedException {
    untilPresent(what, limit, () -> request.getAsBoolean() ? Optional.of(what) : Optional.empty());
  }

  /**
   * Makes a workload's first call. On a busy machine a new cluster may be too slow for it at first.
   *
   * @param what is to be created, for the message
   * @param call must be idempotent
   * @throws IllegalStateException if no node responded for a minute
   */
  public static void untilAnswered(String what, Runnable call) throws InterruptedException {
    until(
        what,
        FIRST_CALL,
        () -> {
          call.run();
          return true;
        });
  }

  /** Waits up to a limit, and returns whether the condition became true. */
  public static boolean comes(Duration limit, BooleanSupplier request) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() < end) {
      if (request.getAsBoolean()) {
        return true;
      }
      Thread.sleep(POLL_MILLIS);
    }
    return request.getAsBoolean();
  }
}
