package dev.trivet.client.internal.session;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a session is certainly live, by the local clock, and whether it has ended, which
 * only the cluster can say.
 *
 * <p>The cluster counts a session's lease or TTL from when a renewal was applied, which is after it
 * was sent. The same time counted from before it was sent therefore ends first, whatever the two
 * clocks show. A margin, in which the kernel's caches expire, shortens it further. After that the
 * session may have ended and another mount may have the volume, so no request may be served until a
 * renewal succeeds. That renewal also covers the time in between, because an ended session is never
 * revived.
 */
public final class SessionClock {
  private final LongSupplier nanoTime;
  private final Duration margin;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /**
   * Both are written under the lock, and read without it. A program's virtual thread that waited
   * for the lock and then got no carrier would keep the renewals from it.
   */
  private volatile long endNanos;

  private volatile boolean isOver;

  /** When calls stop waiting for the cluster; null until the mount begins to close. */
  private volatile @Nullable Long giveUpNanos;

  /**
   * Starts the clock of a session that was just granted.
   *
   * @param nanoTime a monotonic clock
   * @param timeToLive what the cluster has granted
   * @param margin how much earlier the session stops being certain here
   * @param openedNanos the clock before the session was requested
   */
  public SessionClock(
      LongSupplier nanoTime, Duration timeToLive, Duration margin, long openedNanos) {
    this.nanoTime = nanoTime;
    this.margin = margin;
    this.endNanos = openedNanos + timeToLive.minus(margin).toNanos();
  }

  /** The monotonic clock on which the session's times are measured. */
  long now() {
    return nanoTime.getAsLong();
  }

  /**
   * A renewal succeeded.
   *
   * @param sentNanos the clock before it was sent
   * @param length what the cluster has granted
   */
  void renewed(long sentNanos, Duration length) {
    lock.lock();
    try {
      long end = sentNanos + length.minus(margin).toNanos();
      if (end - endNanos > 0) {
        endNanos = end;
      }
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** The cluster reported that the session is gone, or it was closed. */
  void end() {
    lock.lock();
    try {
      isOver = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Limits all waiting for the cluster. Only the first call has an effect. */
  public synchronized void giveUpAfter(Duration limit) {
    if (giveUpNanos == null) {
      giveUpNanos = nanoTime.getAsLong() + limit.toNanos();
    }
  }

  /** Counts the limit of {@link #giveUpAfter} from now, if there is one. */
  synchronized void postponeGivingUp(Duration limit) {
    if (giveUpNanos != null) {
      giveUpNanos = nanoTime.getAsLong() + limit.toNanos();
    }
  }

  boolean hasGivenUp() {
    Long deadline = giveUpNanos;
    return deadline != null && nanoTime.getAsLong() - deadline >= 0;
  }

  public boolean isOver() {
    return isOver;
  }

  /** Whether no other mount can have the volume now. */
  public boolean isCertain() {
    return nanoTime.getAsLong() - endNanos < 0 && !isOver;
  }

  /**
   * Waits until the session is certainly live.
   *
   * @return false if it has ended, or on a timeout
   */
  boolean awaitCertain(Duration limit) {
    if (isCertain()) {
      return true;
    }
    long left = limit.toNanos();
    lock.lock();
    try {
      while (!isCertain()) {
        if (isOver || left <= 0) {
          return false;
        }
        left = changed.awaitNanos(left);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      lock.unlock();
    }
  }
}
