package dev.trivet.replicate.transport;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when a follower learns the commit index.
 *
 * <p>The index is piggybacked on the next AppendEntries request, and sent separately only if none
 * follows soon. Each update wakes the follower's apply thread, which costs more than applying one
 * more entry, so updates are batched while the follower has no waiters.
 *
 * <p>The index is also sent separately if writes are rare, or if a follower needs it for a read.
 *
 * <p>Confined to the thread that is sending, except for {@link #ask} and {@link #onResponse}.
 */
final class CommitIndexNotifier {
  /** A commit index that was not piggybacked within this time is sent separately. */
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * The same delay if the follower has waiters, so that a watcher soon sees the second of two quick
   * writes.
   */
  private static final long AWAITED_LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Commits are batched for this long while the follower has no waiters. */
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * Applying an entry of this size costs more than a wakeup, and a batch of them delays other work.
   */
  private static final int LARGE_BYTES = 8 << 10;

  /** After a read, batching stays off for this long, because more reads are likely. */
  private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** No commit index is known to have been sent. */
  private static final long NONE = -1;

  private final LongSupplier nanos;

  /** The send times of the last two requests with entries. */
  private long lastEntry;

  private long entryBefore;
  private long sent = NONE;
  private long toldAt;
  private volatile long readAt;
  private volatile boolean isAwaited;

  /**
   * @param nanos a clock like {@link System#nanoTime}
   */
  CommitIndexNotifier(LongSupplier nanos) {
    this.nanos = nanos;
    long longAgo = nanos.getAsLong() - TimeUnit.SECONDS.toNanos(1);
    this.lastEntry = longAgo;
    this.entryBefore = longAgo;
    this.toldAt = longAgo;
    this.readAt = longAgo;
  }

  /** Records that a read on the follower is waiting for the commit index to be applied. */
  void ask() {
    readAt = nanos.getAsLong();
  }

  /**
   * Records a response from the follower.
   *
   * @param isAwaitedThere whether a caller on the follower is waiting for the next commit
   */
  void onResponse(boolean isAwaitedThere) {
    isAwaited = isAwaitedThere;
  }

  /**
   * The commit index to send with the next request, at most the current one.
   *
   * @param entryBytes the approximate size of the request's entries; 0 if it has none
   */
  long next(long commit, int entryBytes) {
    long now = nanos.getAsLong();
    if (entryBytes > 0) {
      entryBefore = lastEntry;
      lastEntry = now;
      if (sent != NONE
          && entryBytes < LARGE_BYTES
          && !isAwaited
          && now - toldAt < GATHER_NANOS
          && now - readAt > READING_NANOS) {
        return Math.min(sent, commit);
      }
    }
    if (commit > sent) {
      sent = commit;
      toldAt = now;
    }
    return commit;
  }

  /**
   * Whether the commit index must be sent separately. With infrequent writes it is sent at once,
   * because another entry may never follow.
   */
  boolean isLate(long commit) {
    long late = lateNanos();
    return sent < commit && (lastEntry - entryBefore > late || sinceEntry() > late);
  }

  /** How long after an entry to check whether its commit {@link #isLate is late}. */
  long lateNanos() {
    return isAwaited ? AWAITED_LATE_NANOS : LATE_NANOS;
  }

  /** Nanoseconds since the last message with entries. */
  long sinceEntry() {
    return nanos.getAsLong() - lastEntry;
  }

  /** Forgets the last commit index sent, because it may not have arrived. */
  void forget() {
    sent = NONE;
  }
}
