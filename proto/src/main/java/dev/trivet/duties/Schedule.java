package dev.trivet.duties;

import com.google.common.collect.Comparators;
import java.time.Duration;

/**
 * When a duty runs.
 *
 * @param interval the pause between the end of a step and the start of the next
 * @param firstPause the pause before the first step
 * @param firstBackoff the pause after a failure, which doubles with each further one
 * @param limit for how long the duty may stall or fail before it is overdue
 */
public record Schedule(
    Duration interval,
    Duration firstPause,
    Duration firstBackoff,
    Duration longestBackoff,
    Duration limit) {
  private static final Duration LONGEST_BACKOFF = Duration.ofSeconds(10);
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Duration TIME_CRITICAL_LIMIT = Duration.ofMinutes(1);

  /** More doublings than these reach any longest backoff, and could overflow. */
  private static final int MAX_DOUBLINGS = 20;

  public static Schedule every(Duration interval) {
    return new Schedule(
        interval, interval, interval, Comparators.max(interval, LONGEST_BACKOFF), LIMIT);
  }

  /** For work that clients wait for, such as an expiry. A failure never delays the next step. */
  public static Schedule timeCritical(Duration interval) {
    return new Schedule(interval, interval, interval, interval, TIME_CRITICAL_LIMIT);
  }

  /** Also makes that the first backoff, so that a rare duty is retried before its next turn. */
  public Schedule startingAfter(Duration pause) {
    return new Schedule(interval, pause, pause, longestBackoff, limit);
  }

  public Schedule startingAtOnce() {
    return new Schedule(interval, Duration.ZERO, firstBackoff, longestBackoff, limit);
  }

  /** The pause after so many consecutive failures, of which there is at least one. */
  Duration backoff(long failures) {
    return Comparators.min(
        firstBackoff.multipliedBy(1L << Math.min(failures - 1, MAX_DOUBLINGS)), longestBackoff);
  }
}
