package dev.trivet.chaos.history.lock;

/** A call on one lock, or on what it guards. */
public sealed interface LockCall {
  /** Which lock. */
  String lock();

  /** Waits for the lock; returns {@link LockResponse.Held}. */
  record Acquire(String lock) implements LockCall {}

  /**
   * Writes in one transaction, on condition that the lock is held with this token; returns {@link
   * LockResponse.Written}. If the condition fails, the call is rejected.
   */
  record GuardedWrite(String lock, long token) implements LockCall {}

  /** Returns {@link LockResponse.Released}. */
  record Release(String lock, long token) implements LockCall {}
}
