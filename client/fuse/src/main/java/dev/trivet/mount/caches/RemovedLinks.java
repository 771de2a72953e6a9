package dev.trivet.mount.caches;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import java.time.Duration;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * The files that are losing one of several names.
 *
 * <p>The kernel subtracts one from the link count when the removing thread runs again. If it has
 * fetched the new count before that, the file has one link too few, and with none it cannot be
 * linked. So until that thread is known to have finished, the kernel must ignore the file's
 * attributes; {@code stat} still shows them. Thread-safe.
 */
final class RemovedLinks {
  /** A thread that makes no further request has finished by then. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static final int MAX_FILES = 256;

  /** Outside this process's PID namespace. */
  private static final int UNKNOWN_THREAD = 0;

  private record Removal(int thread, long beganNanos) {}

  private final LongSupplier nanoTime;

  /** By inode; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Removal> removals = new BoundedMap<>(MAX_FILES);

  RemovedLinks(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** A thread is about to remove a name of a file. */
  synchronized void add(long inode, int thread) {
    removals.putLast(inode, new Removal(thread, nanoTime.getAsLong()));
  }

  /** A thread holds the kernel's locks of some inodes, as a removal does until it has finished. */
  synchronized void changing(List<Long> inodes, int thread) {
    inodes.forEach(removals::remove);
    finished(thread);
  }

  /** Whether the kernel must ignore the attributes in the response to a thread's request. */
  synchronized boolean responding(long inode, int thread) {
    finished(thread);
    return removals.containsKey(inode);
  }

  private synchronized void finished(int thread) {
    if (!removals.isEmpty()) {
      long oldest = nanoTime.getAsLong() - LIMIT.toNanos();
      removals
          .values()
          .removeIf(each ->
              (thread != UNKNOWN_THREAD && each.thread() == thread)
                  || each.beganNanos() - oldest <= 0);
    }
  }
}
