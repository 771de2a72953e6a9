package dev.trivet.filelocks;

import static com.google.common.base.Preconditions.checkState;

import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of all locks and waiters on a node, or one volume's share of it. Not
 * thread-safe.
 */
final class LockMemory {
  private static final long LIMIT_BYTES = 16 << 20;

  /** Locks that are already held may exceed the limit by this much. */
  private static final long RESERVE_BYTES = 8 << 20;

  private static final int ENTRY_BYTES = 320;
  private static final int RANGE_BYTES = 64;

  /** Null for the node's. */
  private final @Nullable LockMemory whole;

  private long usedBytes;

  LockMemory() {
    this(null);
  }

  private LockMemory(@Nullable LockMemory whole) {
    this.whole = whole;
  }

  /** Has half of the limits, so that no single volume keeps the others from their locks. */
  LockMemory newShare() {
    return new LockMemory(this);
  }

  /** Of a waiter, or of one mount's ranges in a file. */
  static long cost(int ranges) {
    return ranges == 0 ? 0 : ENTRY_BYTES + (long) RANGE_BYTES * ranges;
  }

  boolean hasRoom(long bytes, boolean isHeld) {
    long limit = LIMIT_BYTES + (isHeld ? RESERVE_BYTES : 0);
    return bytes <= 0
        || (whole == null
            ? usedBytes + bytes <= limit
            : usedBytes + bytes <= limit / 2 && whole.hasRoom(bytes, isHeld));
  }

  void add(long bytes) {
    usedBytes += bytes;
    checkState(usedBytes >= 0, "more memory was released than taken");
    if (whole != null) {
      whole.add(bytes);
    }
  }

  long usedBytes() {
    return usedBytes;
  }
}
