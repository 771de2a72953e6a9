package dev.trivet.installer.deployment;

import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reports an operation's steps, waits for conditions, and skips changes in a dry run. */
public final class Steps {
  private static final long FIRST_POLL_MILLIS = 200;
  private static final long LONGEST_POLL_MILLIS = 1_000;
  private static final long QUIET_SECONDS = 15;

  private final Consumer<String> lines;
  private final Duration timeout;
  private final boolean isDryRun;
  private final long startNanos;

  /**
   * Starts the clock that every line shows.
   *
   * @param timeout the limit of each wait
   */
  public Steps(Consumer<String> lines, Duration timeout, boolean isDryRun) {
    this(lines, timeout, isDryRun, System.nanoTime());
  }

  private Steps(Consumer<String> lines, Duration timeout, boolean isDryRun, long startNanos) {
    this.startNanos = startNanos;
    this.lines = lines;
    this.timeout = timeout;
    this.isDryRun = isDryRun;
  }

  /** The same report, for waits that must end sooner. */
  Steps withTimeoutAtMost(Duration limit) {
    return new Steps(lines, limit.compareTo(timeout) < 0 ? limit : timeout, isDryRun, startNanos);
  }

  /** The limit of each wait. */
  public Duration timeout() {
    return timeout;
  }

  public boolean isDryRun() {
    return isDryRun;
  }

  public void say(String text) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
    lines.accept("%4d s  %s".formatted(seconds, text));
  }

  /** Makes a change, which is described in the imperative. A dry run only prints it. */
  public void change(String description, Runnable change) {
    say(isDryRun ? "would " + description : description);
    if (!isDryRun) {
      change.run();
    }
  }

  /**
   * Polls until there is no obstacle. An unreachable daemon or cluster counts as one.
   *
   * @param goal completes "wait until ..."
   * @throws TrivetException CHECK_FAILED after the timeout
   */
  public void await(String goal, Supplier<List<String>> obstacles) {
    await(goal, obstacles, () -> false);
  }

  /**
   * Like {@link #await(String, Supplier)}, but the timeout starts again whenever the work has
   * advanced.
   */
  public void await(String goal, Supplier<List<String>> obstacles, BooleanSupplier hasAdvanced) {
    Deadline deadline = Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
    Deadline quiet = Deadline.after(QUIET_SECONDS, TimeUnit.SECONDS);
    long pause = FIRST_POLL_MILLIS;
    for (List<String> found = poll(obstacles); !found.isEmpty(); found = poll(obstacles)) {
      if (hasAdvanced.getAsBoolean()) {
        deadline = Deadline.after(timeout.toMillis(), TimeUnit.MILLISECONDS);
      } else if (deadline.isExpired()) {
        throw ErrorCode.CHECK_FAILED.exception(
            "waited %d s until %s, but %s"
                .formatted(timeout.toSeconds(), goal, String.join("; ", found)));
      }
      if (quiet.isExpired()) {
        say("waiting until " + goal + ": " + String.join("; ", found));
        quiet = Deadline.after(QUIET_SECONDS, TimeUnit.SECONDS);
      }
      try {
        Thread.sleep(pause);
        pause = Math.min(pause + pause / 4, LONGEST_POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting until " + goal, e);
      }
    }
  }

  /** Repeats an attempt while the daemon or the cluster fails it, as {@link #await} does. */
  public void retry(String goal, Runnable attempt) {
    await(
        goal,
        () -> {
          attempt.run();
          return List.of();
        });
  }

  private static List<String> poll(Supplier<List<String>> obstacles) {
    try {
      return obstacles.get();
    } catch (TrivetException e) {
      if (!isTransient(e.code())) {
        throw e;
      }
      return List.of(String.valueOf(e.getMessage()));
    }
  }

  public static boolean isTransient(ErrorCode code) {
    return code == ErrorCode.DOCKER_FAILED || code.isTransient() || code.effect() == Effect.BLOCKED;
  }
}
