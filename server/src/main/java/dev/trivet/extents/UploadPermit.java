package dev.trivet.extents;

import dev.trivet.extents.placement.Placement;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An upload's permit. It is released once: when the upload is closed, or when its last stream ends
 * if the caller has abandoned it. Thread-safe.
 */
final class UploadPermit {
  private final Semaphore permits;
  private final Placement.Pin epoch;
  private final AtomicBoolean isTaken = new AtomicBoolean(true);

  /** For a permit that was acquired. */
  UploadPermit(Semaphore permits, Placement.Pin epoch) {
    this.epoch = epoch;
    this.permits = permits;
  }

  /** Transfers the permit to a new object, which is then responsible for releasing it. */
  UploadPermit passOn() {
    if (!isTaken.getAndSet(false)) {
      throw new IllegalStateException("the turn has ended, or was passed on before");
    }
    return new UploadPermit(permits, epoch);
  }

  /** Whether another upload waits for a permit. */
  boolean isWanted() {
    return permits.hasQueuedThreads();
  }

  void end() {
    if (isTaken.getAndSet(false)) {
      epoch.close();
      permits.release();
    }
  }
}
