package dev.trivet.api.edge;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bytes that all connections share. A connection may hold at most three times as much as it leaves
 * free, so no single one keeps the others out. Thread-safe.
 */
public final class SharedBudget {
  private static final int HELD_PER_FREE = 3;

  private final long maxBytes;
  private final AtomicLong totalBytes = new AtomicLong();

  public SharedBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  public long heldBytes() {
    return totalBytes.get();
  }

  public Account newAccount() {
    return new Account();
  }

  /** What one connection holds. */
  public final class Account {
    private final AtomicLong ownBytes = new AtomicLong();

    private Account() {}

    /**
     * Takes bytes, or returns them if the number is negative. Returns false, and changes nothing,
     * if they do not fit.
     *
     * @param reserveBytes by how much this may exceed the budget
     */
    public boolean tryAdd(long bytes, long reserveBytes) {
      long free = maxBytes + reserveBytes - totalBytes.addAndGet(bytes);
      if (ownBytes.addAndGet(bytes) <= HELD_PER_FREE * free || bytes <= 0) {
        return true;
      }
      totalBytes.addAndGet(-bytes);
      ownBytes.addAndGet(-bytes);
      return false;
    }
  }
}
