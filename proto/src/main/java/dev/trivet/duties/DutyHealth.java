package dev.trivet.duties;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.proto.api.DutyStatus;
import dev.trivet.proto.api.DutyStatus.State;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The record of one duty's steps. A duty is overdue in three cases:
 *
 * <ul>
 *   <li>Its current step has shown no progress for longer than its limit.
 *   <li>Its steps have failed without an excuse for that long, measured from the first failure to
 *       the latest. Waiting for a retry therefore makes no duty overdue.
 *   <li>It has crashed.
 * </ul>
 *
 * <p>Thread-safe. Its lock is never held during a step.
 */
final class DutyHealth {
  private static final long NEVER = -1;

  private final Duty duty;
  private final DutyClock clock;

  @GuardedBy("this") private boolean isInStep;

  @GuardedBy("this") private boolean hasCrashed;

  /** The count of {@link Progress}, and the running time at which it was first seen. */
  @GuardedBy("this") private long progressCount;

  @GuardedBy("this") private long progressNanos;

  /** The last success on the wall clock, or 0, and on the monotonic clock. */
  @GuardedBy("this") private long successMillis;

  @GuardedBy("this") private long successNanos;

  @GuardedBy("this") private long consecutiveFailures;

  @GuardedBy("this") private long totalFailures;

  @GuardedBy("this") private String lastError = "";

  /** The running time of the first failure since the last success or excuse. */
  @GuardedBy("this") private long failingSinceNanos = NEVER;

  @GuardedBy("this") private boolean hasFailedTooLong;

  DutyHealth(Duty duty, DutyClock clock) {
    this.duty = duty;
    this.clock = clock;
  }

  synchronized void began() {
    duty.progress().allow(Duration.ZERO);
    isInStep = true;
    progressCount = duty.progress().count();
    progressNanos = clock.runningNanos();
  }

  synchronized void succeeded() {
    isInStep = false;
    successMillis = clock.wallMillis();
    successNanos = clock.nanos();
    consecutiveFailures = 0;
    failingSinceNanos = NEVER;
    hasFailedTooLong = false;
  }

  /** Returns the number of consecutive failures. */
  synchronized long failed(String error, boolean isExcused) {
    long now = clock.runningNanos();
    isInStep = false;
    lastError = error;
    totalFailures++;
    if (isExcused) {
      failingSinceNanos = NEVER;
    } else if (failingSinceNanos == NEVER) {
      failingSinceNanos = now;
    }
    hasFailedTooLong = !isExcused && now - failingSinceNanos >= duty.schedule().limit().toNanos();
    return ++consecutiveFailures;
  }

  /** Allocates nothing, because memory may be exhausted. */
  synchronized void crashed() {
    hasCrashed = true;
  }

  synchronized DutyStatus status() {
    State state = state(clock.runningNanos());
    return DutyStatus.newBuilder()
        .setName(duty.name())
        .setState(state)
        .setIsOverdue(state == State.CRASHED || state == State.STALLED || hasFailedTooLong)
        .setLastSuccessMillis(successMillis)
        .setLastSuccessAgeMillis(
            successMillis == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(clock.nanos() - successNanos))
        .setConsecutiveFailures(consecutiveFailures)
        .setTotalFailures(totalFailures)
        .setLastError(lastError)
        .setIntervalMillis(duty.schedule().interval().toMillis())
        .setLimitMillis(duty.schedule().limit().toMillis())
        .build();
  }

  @GuardedBy("this") private State state(long now) {
    if (hasCrashed) {
      return State.CRASHED;
    }
    if (isInStep && isStalled(now)) {
      return State.STALLED;
    }
    if (consecutiveFailures > 0) {
      return State.FAILING;
    }
    return isInStep ? State.RUNNING : State.IDLE;
  }

  @GuardedBy("this") private boolean isStalled(long now) {
    long count = duty.progress().count();
    if (count != progressCount) {
      progressCount = count;
      progressNanos = now;
    }
    return now - progressNanos
        > duty.schedule().limit().plus(duty.progress().allowance()).toNanos();
  }
}
