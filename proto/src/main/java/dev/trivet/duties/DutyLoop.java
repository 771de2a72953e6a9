package dev.trivet.duties;

import dev.trivet.errors.Outage;
import dev.trivet.proto.api.DutyStatus;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Repeats one duty's step. An exception is counted, logged once for each cause, and followed by a
 * backoff. An {@link Error} is fatal, also if a future has wrapped it, unless it is an {@linkplain
 * Failures#isOverload overload}.
 *
 * <p>Confined to the duty's thread, except for {@link #status}.
 */
final class DutyLoop {
  /** A duty that fails and succeeds in turns logs the same cause at most this often. */
  private static final Duration QUIET = Duration.ofMinutes(1);

  private final Duty duty;
  private final DutyRunner runner;
  private final Logger log;
  private final DutyHealth health;
  private final Outage outage = new Outage();

  /** The consecutive failures. */
  private long failures;

  /** The cause that was logged last, and when. */
  private String loggedCause = "";

  private long loggedNanos;

  DutyLoop(Duty duty, DutyRunner runner, Logger log) {
    this.log = log;
    this.duty = duty;
    this.runner = runner;
    this.health = new DutyHealth(duty, runner.clock());
  }

  Duty duty() {
    return duty;
  }

  DutyStatus status() {
    return health.status();
  }

  /** Returns when the duty has finished, was stopped, or has crashed. */
  void run() {
    try {
      Duration pause = duty.schedule().firstPause();
      while (pause != null && duty.pause(pause, failures > 0, runner.clock()::nanos)) {
        pause = step();
      }
      duty.end();
      runner.remove(this);
    } catch (RuntimeException | Error e) {
      health.crashed();
      // First, because logging needs memory and can block.
      runner.fail(e);
      log.error("duty {} met a fatal error, which ends the process: {}", duty.name(), e.toString());
    }
  }

  /** Returns the pause before the next step, or null if there is none. */
  @Nullable Duration step() {
    health.began();
    Duration pause;
    try {
      runner.beforeStep(duty);
      pause = duty.step();
    } catch (Exception | StackOverflowError | OutOfMemoryError e) {
      Throwable failure = Failures.unwrap(e);
      if (failure instanceof Error error && !Failures.isOverload(error)) {
        throw error;
      }
      return duty.isStopped() ? null : backOff(failure);
    }
    health.succeeded();
    if (outage.ended()) {
      log.info(
          duty.events().recovered(),
          "duty {} works again after {} failed {}",
          duty.name(),
          failures,
          failures == 1 ? "step" : "steps");
    }
    failures = 0;
    return pause;
  }

  private Duration backOff(Throwable failure) {
    String cause = Failures.name(failure);
    failures = health.failed(cause, runner.excuses(failure));
    if (!isNewCause(cause)) {
      log.debug("duty {} failed again", duty.name(), failure);
    } else if (Failures.isExpected(failure)) {
      log.info(
          duty.events().postponed(),
          "duty {} could not finish, and will be retried: {}",
          duty.name(),
          failure.toString());
    } else {
      log.warn(duty.events().failed(), "duty {} failed, and will be retried", duty.name(), failure);
    }
    return duty.schedule().backoff(failures);
  }

  private boolean isNewCause(String cause) {
    long now = runner.clock().nanos();
    if ((cause.equals(loggedCause) && now - loggedNanos < QUIET.toNanos())
        || !outage.failed(cause)) {
      return false;
    }
    loggedCause = cause;
    loggedNanos = now;
    return true;
  }
}
