package dev.trivet.driver.docker;

import java.util.List;

/**
 * Decides whether a handover may end the mounts that could not commit their changes. Not
 * thread-safe.
 *
 * <p>A mount that does not reach the cluster may only be slower than the successor to log in, or to
 * find a new leader. It is given up only if that lasts, because this driver's settings may then be
 * what is wrong.
 */
final class HandoverRule {
  /** With the successor's pauses, about five minutes. */
  static final int MAX_DISCONNECTED_ATTEMPTS = 20;

  private int disconnectedAttempts;

  /** Call once for each attempt, with the mounts that were not paused. */
  boolean allows(List<OpenMount> uncommitted) {
    List<OpenMount> alive = uncommitted.stream().filter(OpenMount::isAlive).toList();
    if (alive.stream().anyMatch(mount -> mount.isLockedOut() || mount.isConnected())) {
      disconnectedAttempts = 0;
      return false;
    }
    return alive.isEmpty() || ++disconnectedAttempts > MAX_DISCONNECTED_ATTEMPTS;
  }
}
