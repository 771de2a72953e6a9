package dev.trivet.lessor.internal.locks;

import static com.google.common.base.Preconditions.checkState;

/** Limits the memory of all locks and waiters on a node. Not thread-safe. */
final class LockMemory {
  private static final long LIMIT_BYTES = 16 << 20;

  /** Locks that are already held may exceed the limit by this much. */
  private static final long RESERVE_BYTES = 8 << 20;

  private static final int ENTRY_BYTES = 320;
  private static final int RANGE_BYTES = 64;

  private long usedBytes;

  /** Of a waiter, or of one mount's ranges in a file. */
  static long cost(int ranges) {
    return ranges == 0 ? 0 : ENTRY_BYTES + (long) RANGE_BYTES * ranges;
  }

  boolean hasRoom(long bytes, boolean isHeld) {
    return bytes <= 0 || usedBytes + bytes <= LIMIT_BYTES + (isHeld ? RESERVE_BYTES : 0);
  }

  void add(long bytes) {
    usedBytes += bytes;
    checkState(usedBytes >= 0, "more memory was released than taken");
  }

  long usedBytes() {
    return usedBytes;
  }
}
