package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import java.time.Duration;
import java.util.Collection;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * The inodes to which something has happened lately. It forgets the oldest when it is full, so it
 * serves only for policies. Thread-safe.
 */
final class RecentInodes {
  private static final int MAX_INODES = 4096;

  private final LongSupplier nanoTime;

  @GuardedBy("this") private final SequencedMap<Long, Long> addedNanos = new BoundedMap<>(MAX_INODES);

  RecentInodes(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  synchronized void addAll(Collection<Long> inodes) {
    Long now = nanoTime.getAsLong();
    inodes.forEach(inode -> addedNanos.putLast(inode, now));
  }

  synchronized boolean contains(long inode, Duration within) {
    Long added = addedNanos.get(inode);
    return added != null && nanoTime.getAsLong() - added < within.toNanos();
  }
}
