package dev.trivet.chaos.history.lock;

/** A response about a lock. */
public sealed interface LockResponse {
  /**
   * The client has the lock.
   *
   * @param token higher than those of all holders before
   */
  record Held(long token) implements LockResponse {}

  /**
   * The guard let the write pass.
   *
   * @param revision it made; 0 if the response has none
   */
  record Written(long revision) implements LockResponse {}

  /** The lock is free again, or another's. */
  record Released() implements LockResponse {}
}
