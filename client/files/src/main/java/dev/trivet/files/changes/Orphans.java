package dev.trivet.files.changes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * The files without a name that the cluster keeps until this mount of a shared volume releases
 * them. Thread-safe; its monitor is taken after the cache's lock.
 */
public final class Orphans {
  public static final int MAX_RELEASED_AT_ONCE = 256;

  /** An open may arrive this long after the lookup of a name that was then removed. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  /** An attempt that exceeds the quota is repeated for so long after a file was unlinked. */
  private static final Duration RELEASE_TIME = GRACE.multipliedBy(3);

  private record Orphan(long position, long sinceNanos) {}

  private final LongSupplier nanoTime;

  /**
   * Oldest first. Bounded by the open files, plus the files that can be unlinked during the grace
   * period.
   */
  @GuardedBy("this") private final SequencedMap<Long, Orphan> orphans = new LinkedHashMap<>();

  @GuardedBy("this") private long lastOrphanNanos;

  Orphans(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastOrphanNanos = nanoTime.getAsLong() - RELEASE_TIME.toNanos();
  }

  /** A file has no name since the change at this position; 0 if the feed does not say so. */
  public synchronized void add(long inode, long position) {
    lastOrphanNanos = nanoTime.getAsLong();
    orphans.putLast(inode, new Orphan(position, lastOrphanNanos));
  }

  public synchronized boolean contains(long inode) {
    return orphans.containsKey(inode);
  }

  /** Whether the space of a file that was unlinked before a moment may be about to become free. */
  synchronized boolean isReleasingAt(long nanos) {
    return nanoTime.getAsLong() - Math.min(nanos, lastOrphanNanos) < RELEASE_TIME.toNanos();
  }

  /** Removes some orphans that are not in use; the caller must release them. */
  public synchronized List<Long> takeReleasable(
      long applied, boolean ignoresGrace, LongPredicate isInUse) {
    List<Long> taken = new ArrayList<>();
    long now = nanoTime.getAsLong();
    for (Map.Entry<Long, Orphan> each : orphans.entrySet()) {
      Orphan orphan = each.getValue();
      boolean isDue = ignoresGrace || now - orphan.sinceNanos() >= GRACE.toNanos();
      if (!isDue || orphan.position() > applied || taken.size() == MAX_RELEASED_AT_ONCE) {
        break;
      }
      if (!isInUse.test(each.getKey())) {
        taken.add(each.getKey());
      }
    }
    taken.forEach(orphans::remove);
    return taken;
  }
}
