package dev.trivet.files.threads;

import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Checks that threads take locks in the order of {@link LockRank}, if assertions are enabled. A
 * violation is thus found when it happens, and not only when it meets a second thread. Without
 * assertions, the locks are plain ones and nothing is recorded. Thread-safe.
 *
 * <p>A lock from {@link #newLock} checks and records itself. A monitor cannot, so it is {@linkplain
 * #register registered}, and the JVM is asked who holds it. Code that may enter a monitor under a
 * later lock asserts {@link #mayTake}.
 */
public final class LockOrder {
  private static final boolean IS_CHECKED = LockOrder.class.desiredAssertionStatus();
  private static final LockRank[] RANKS = LockRank.values();

  /** How often the thread holds locks of each rank, monitors excluded. */
  private static final ThreadLocal<int[]> HOLDS =
      ThreadLocal.withInitial(() -> new int[RANKS.length]);

  /** Bounds the cost of a check. A mount has three, and those of the oldest mounts are dropped. */
  private static final int MAX_MONITORS = 96;

  private static final List<Monitor> MONITORS = new CopyOnWriteArrayList<>();

  private record Monitor(LockRank rank, WeakReference<Object> object) {}

  private LockOrder() {}

  public static ReentrantLock newLock(LockRank rank) {
    return IS_CHECKED ? new RankedLock(rank, false) : new ReentrantLock();
  }

  public static ReentrantLock newFairLock(LockRank rank) {
    return IS_CHECKED ? new RankedLock(rank, true) : new ReentrantLock(true);
  }

  /** Gives an object's monitor a rank, which is at most {@link LockRank#CACHE}. */
  public static void register(LockRank rank, Object monitor) {
    if (IS_CHECKED) {
      MONITORS.removeIf(each -> each.object().refersTo(null));
      MONITORS.add(new Monitor(rank, new WeakReference<>(monitor)));
      if (MONITORS.size() > MAX_MONITORS) {
        MONITORS.removeFirst();
      }
    }
  }

  /**
   * For use in an {@code assert}: returns true if the thread holds no lock of a later rank.
   *
   * @throws AssertionError that names both ranks otherwise
   */
  public static boolean mayTake(LockRank rank) {
    int[] holds = HOLDS.get();
    for (LockRank held : RANKS) {
      if (held.compareTo(rank) > 0 && holds[index(held)] > 0) {
        throw violation(rank, held);
      }
    }
    if (rank.compareTo(LockRank.CACHE) < 0) {
      for (Monitor monitor : MONITORS) {
        Object object = monitor.object().get();
        if (monitor.rank().compareTo(rank) > 0 && object != null && Thread.holdsLock(object)) {
          throw violation(rank, monitor.rank());
        }
      }
    }
    return true;
  }

  @SuppressWarnings("EnumOrdinal") // The order of the constants is their meaning.
  private static int index(LockRank rank) {
    return rank.ordinal();
  }

  /** Also reports the error, because a future or a request's handler may swallow it. */
  private static AssertionError violation(LockRank wanted, LockRank held) {
    AssertionError error =
        new AssertionError("the lock order is violated: " + wanted + " is taken under " + held);
    Thread thread = Thread.currentThread();
    thread.getUncaughtExceptionHandler().uncaughtException(thread, error);
    return error;
  }

  /** Taking it again cannot block, and neither can {@link #tryLock()}, so they are not checked. */
  private static final class RankedLock extends ReentrantLock {
    private static final long serialVersionUID = 1;

    private final LockRank rank;

    RankedLock(LockRank rank, boolean isFair) {
      super(isFair);
      this.rank = rank;
    }

    @Override
    public void lock() {
      check();
      super.lock();
      taken();
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      check();
      super.lockInterruptibly();
      taken();
    }

    @Override
    public boolean tryLock() {
      return super.tryLock() && taken();
    }

    @Override
    public boolean tryLock(long timeout, TimeUnit unit) throws InterruptedException {
      check();
      return super.tryLock(timeout, unit) && taken();
    }

    @Override
    public void unlock() {
      super.unlock();
      HOLDS.get()[index(rank)]--;
    }

    private boolean taken() {
      HOLDS.get()[index(rank)]++;
      return true;
    }

    private void check() {
      if (!isHeldByCurrentThread()) {
        mayTake(rank);
      }
    }
  }
}
