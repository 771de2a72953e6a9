package dev.trivet.mount.kernel;

import java.time.Duration;

/** Handles the kernel's requests. Called by many threads at once. */
@FunctionalInterface
public interface RequestHandler {
  /**
   * Responds to one request with exactly one of the send methods. A request that has no response
   * when this returns or throws fails with EIO.
   */
  void handle(Request request);

  /** The kernel has dropped references to an inode, usually all of them. Must not block. */
  default void forget(long inode) {}

  /**
   * Called once, before the first request.
   *
   * @param hasSetxattrFlags whether {@code fuse_setxattr_in} has the longer form of Linux 5.13
   */
  default void negotiated(boolean hasSetxattrFlags) {}

  /** Whether the handler keeps file locks. Otherwise the kernel does, for this mount alone. */
  default boolean keepsLocks() {
    return false;
  }

  /** Called once, before the first request. */
  default void connected(KernelChannel kernel) {}

  /** Whether the handler has waited for its storage at any time since this was last called. */
  default boolean hasWaited() {
    return false;
  }

  /** How long a request may run while the handler does not wait for its storage. */
  default Duration stuckLimit() {
    return Duration.ofMinutes(2);
  }

  /** A request has exceeded {@link #stuckLimit}, and the connection is ending. Must not block. */
  default void stuck() {}

  /** Whether requests are waiting for storage that has not responded for several seconds. */
  default boolean isStalled() {
    return false;
  }
}
