package dev.trivet.files.memory;

import java.util.function.BooleanSupplier;

/**
 * An amount, of bytes or of threads, that all mounts of the process share.
 *
 * <p>Each {@link Share} has a small guaranteed amount and borrows the rest. It may borrow only as
 * much as it leaves free, so a mount that never gives anything back cannot starve the others.
 * Thread-safe.
 */
public final class Budget {
  /** For the caches of inodes and names, in bytes. */
  public static final Budget CACHES = new Budget(heapPart(8, 64 << 20), 0);

  private static final long CANCELLATION_CHECK_MILLIS = 100;

  private final long limit;
  private final long guaranteed;

  // Written under this object's monitor.
  private volatile long borrowed;
  private volatile int borrowers;

  /**
   * @param limit what all shares together may borrow
   * @param guaranteed what each share may hold without borrowing
   */
  public Budget(long limit, long guaranteed) {
    this.limit = limit;
    this.guaranteed = guaranteed;
  }

  /** The heap's size divided by a number, up to a maximum. */
  public static int heapPart(int divisor, int maxBytes) {
    return (int) Math.min(maxBytes, Runtime.getRuntime().maxMemory() / divisor);
  }

  /** An empty share. It needs no closing, but must be emptied when its mount ends. */
  public Share share() {
    return new Share();
  }

  private long beyondGuarantee(long amount) {
    return Math.max(0, amount - guaranteed);
  }

  /** What one mount holds. */
  public final class Share {
    private volatile long held;

    private Share() {}

    public boolean isEmpty() {
      return held == 0;
    }

    /** Records what is held, whether or not there is room for it. */
    public void set(long amount) {
      if (amount == held) {
        return;
      }
      synchronized (Budget.this) {
        long before = beyondGuarantee(held);
        long after = beyondGuarantee(amount);
        borrowed = borrowed + after - before;
        borrowers = borrowers + Long.signum(after) - Long.signum(before);
        if (amount < held) {
          Budget.this.notifyAll();
        }
        held = amount;
      }
    }

    /** Takes more whether or not there is room, or gives back if the amount is negative. */
    public void add(long amount) {
      synchronized (Budget.this) {
        set(held + amount);
      }
    }

    /** Whether {@link #tryAdd} would succeed now. An empty share may take the last that is free. */
    public boolean hasRoom(long amount) {
      synchronized (Budget.this) {
        long wanted = beyondGuarantee(held + amount);
        long left = limit - (borrowed - beyondGuarantee(held)) - wanted;
        return wanted == 0 || left >= (held == 0 ? 0 : wanted);
      }
    }

    /** Takes more if there is room. */
    public boolean tryAdd(long amount) {
      synchronized (Budget.this) {
        boolean hasRoom = hasRoom(amount);
        if (hasRoom) {
          add(amount);
        }
        return hasRoom;
      }
    }

    /** Waits for room and takes it. Returns false if the wait was cancelled. */
    public boolean await(long amount, BooleanSupplier isCancelled) throws InterruptedException {
      synchronized (Budget.this) {
        while (!tryAdd(amount)) {
          if (isCancelled.getAsBoolean()) {
            return false;
          }
          Budget.this.wait(CANCELLATION_CHECK_MILLIS);
        }
        return true;
      }
    }

    /** What a cache may keep: all that the others leave free, and at least an equal part. */
    public long fairLimit() {
      long own = beyondGuarantee(held);
      int parts = Math.max(1, own == 0 ? borrowers + 1 : borrowers);
      return guaranteed + Math.max(limit / parts, limit - (borrowed - own));
    }
  }
}
