package dev.trivet.files.space;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * A lower bound of the free space under one limit: the last measurement minus all that was charged
 * and may not have been part of it. Starts with no room. Safe for many threads.
 */
public final class Allowance {
  public static final long UNLIMITED = 1L << 62;

  @GuardedBy("this") private long roomBytes;

  /** Charged and not settled. */
  @GuardedBy("this") private long pendingBytes;

  /** All that was ever settled; may wrap around. */
  @GuardedBy("this") private long settledBytes;

  public synchronized long room() {
    return Math.max(0, roomBytes);
  }

  public synchronized boolean tryCharge(long bytes) {
    if (bytes > room()) {
      return false;
    }
    charge(bytes);
    return true;
  }

  /** Charges whether or not there is room. */
  public synchronized void charge(long bytes) {
    roomBytes -= bytes;
    pendingBytes += bytes;
  }

  /** The charged operation has ended: a measurement that begins now includes its effect. */
  public synchronized void settle(long bytes) {
    pendingBytes -= bytes;
    settledBytes += bytes;
  }

  /** To be called before a measurement begins. */
  public synchronized long mark() {
    return settledBytes;
  }

  public synchronized void measured(long mark, long freeBytes) {
    roomBytes = freeBytes - pendingBytes - (settledBytes - mark);
  }

  public synchronized void lowerTo(long freeBytes) {
    roomBytes = Math.min(roomBytes, freeBytes);
  }

  /** An unsigned number of bytes from the cluster, cut to what can be calculated with. */
  public static long bounded(long unsignedBytes) {
    return unsignedBytes < 0 ? UNLIMITED : Math.min(unsignedBytes, UNLIMITED);
  }
}
