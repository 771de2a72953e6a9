package dev.trivet.errors;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashSet;
import java.util.Set;

/**
 * Tracks the consecutive failures of an operation that is retried, so that its caller logs the
 * beginning and the end of an outage instead of every attempt. Thread-safe.
 */
public final class Outage {
  private static final int MAX_CAUSES = 8;

  @GuardedBy("this") private final Set<Object> causes = new HashSet<>();

  /**
   * Records a failure, and returns whether to log it: only the first of each cause is logged.
   *
   * @param cause equal for failures that have the same remedy, such as an error code
   */
  public synchronized boolean failed(Object cause) {
    return causes.size() < MAX_CAUSES && causes.add(cause);
  }

  /** Records a success, and returns whether it ended an outage. */
  public synchronized boolean ended() {
    boolean wasFailing = !causes.isEmpty();
    causes.clear();
    return wasFailing;
  }
}
