package dev.trivet.extents;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An upload's permit, given back once: when the upload is closed, or by the end of its last lane
 * when the caller has forgotten it. Any thread may end it.
 */
final class Turn {
  private final Semaphore permits;
  private final AtomicBoolean isTaken = new AtomicBoolean(true);

  /** For a permit that was acquired. */
  Turn(Semaphore permits) {
    this.permits = permits;
  }

  /** Hands the permit to another turn, which alone gives it back from here on. */
  Turn passOn() {
    if (!isTaken.getAndSet(false)) {
      throw new IllegalStateException("the turn has ended, or was passed on before");
    }
    return new Turn(permits);
  }

  /** Whether another upload waits for a permit. */
  boolean isWanted() {
    return permits.hasQueuedThreads();
  }

  void end() {
    if (isTaken.getAndSet(false)) {
      permits.release();
    }
  }
}
