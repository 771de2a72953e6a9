package dev.trivet.driver.docker;

import dev.trivet.metrics.MetricsPage;
import java.time.Duration;
import java.util.Map;

/** One volume's file system, mounted on this server. Thread-safe. */
interface OpenMount extends AutoCloseable {
  /**
   * False once the mount is fenced and can only return errors, or was unmounted externally, so that
   * the directory is on this server's own disk.
   */
  boolean isAlive();

  /** Whether the volume was shared when it was mounted. */
  default boolean isShared() {
    return false;
  }

  /** Whether the cluster has renewed the mount's session recently. */
  default boolean isConnected() {
    return true;
  }

  /** False only if it is certain that no container has the mount. Reads {@code /proc}. */
  default boolean mayBeInContainer() {
    return true;
  }

  /** When the volume was mounted, by this driver or an earlier one. */
  default long mountedMillis() {
    return 0;
  }

  /** The id of its session in the cluster. */
  default long sessionId() {
    return 0;
  }

  /** Records for the next driver how often each of Docker's ids has mounted. */
  default void saveUsers(Map<String, Integer> users) {}

  default void addMetrics(MetricsPage page) {}

  /** As {@link dev.trivet.mount.ResumableMount#pause}. */
  default boolean pause(Duration limit) throws InterruptedException {
    return false;
  }

  default void unpause() {}

  /** Leaves a paused mount to the next driver. A later {@link #close} has no effect. */
  default void suspend() {}

  default boolean isSuspended() {
    return false;
  }

  /** Writes back, unmounts and releases the volume; the directory is free afterwards. */
  @Override
  void close();

  /** Whether {@link #close} waits until the cluster has room for what was written. */
  default boolean isWaitingForRoom() {
    return false;
  }

  /** Whether the mount waits for valid credentials. */
  default boolean isLockedOut() {
    return false;
  }
}
