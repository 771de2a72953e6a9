package dev.trivet.files.changes;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.callers.Caller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The inodes whose changes this mount may accept: all of them, or those that are delegated to it.
 *
 * <p>Invariant: the cluster counts them as this mount's at the end of the queue. So an inode is
 * added when its grant is committed, and removed when its return is appended, both under the
 * cache's lock. Thread-safe; its monitor is taken after that lock.
 */
public final class Ownership {
  /** Beyond this, the least recently used delegations count as idle. */
  private static final int MAX_ACTIVE = 8192;

  /** Holds back new changes of some inodes, while the earlier ones are written back. */
  public static final class Pause implements AutoCloseable {
    private final LongPredicate inodes;
    private final Runnable end;
    private final CountDownLatch ended = new CountDownLatch(1);

    private Pause(LongPredicate inodes, Runnable end) {
      this.inodes = inodes;
      this.end = end;
    }

    @Override
    public void close() {
      end.run();
      ended.countDown();
    }

    private boolean awaitEnd() throws InterruptedException {
      ended.await();
      return true;
    }
  }

  private volatile boolean ownsAll;
  private volatile @Nullable Pause pause;

  /** By inode. */
  private final Map<Long, Pause> singlePauses = new ConcurrentHashMap<>();

  /** All ranges are half-open. */
  @GuardedBy("this") private final RangeSet<Long> delegated = TreeRangeSet.create();

  /** When each delegated inode was last changed, oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Long> usedNanos = new BoundedMap<>(MAX_ACTIVE);

  /** The time of the last {@link #tick}, which saves reading a clock for every change. */
  @GuardedBy("this") private long nowNanos;

  /** The reserved numbers that no inode has yet. */
  @GuardedBy("this") private long nextNumber;

  @GuardedBy("this") private long endNumber;

  public Ownership(boolean ownsAll) {
    this.ownsAll = ownsAll;
  }

  public static Range<Long> rangeOf(long inode) {
    return Range.closedOpen(inode, inode + 1);
  }

  /** Whether the volume is exclusive, or this mount is alone on it. */
  public boolean ownsAll() {
    return ownsAll;
  }

  public boolean owns(long inode) {
    return ownsAll || isDelegated(inode);
  }

  private synchronized boolean isDelegated(long inode) {
    return delegated.contains(inode);
  }

  /** Whether an inode is owned, and not about to be given up. */
  public boolean keeps(long inode) {
    // In this order, because ownership ends before the pause does.
    return pauseOf(inode) == null && owns(inode);
  }

  /** Checks the general pause first: the pause of a single inode starts during it. */
  private @Nullable Pause pauseOf(long inode) {
    Pause current = pause;
    if (current != null && current.inodes.test(inode)) {
      return current;
    }
    return ownsAll ? null : singlePauses.get(inode);
  }

  /**
   * Also ends all delegations and the reservation, as the cluster does. Everything must be paused
   * and committed.
   *
   * @param kept the inodes that are delegated to the mount afterwards
   */
  public synchronized void setOwnsAll(boolean ownsAll, Collection<Long> kept) {
    checkState(pause != null, "ownership changes while calls are running");
    this.ownsAll = ownsAll;
    delegated.clear();
    usedNanos.clear();
    nextNumber = endNumber;
    kept.forEach(this::add);
  }

  /**
   * One such pause exists at a time. A change that is running holds the cache's lock until it is
   * buffered or in the queue.
   */
  public synchronized Pause pause(LongPredicate inodes) {
    checkState(pause == null, "two threads give up ownership");
    Pause begun = new Pause(inodes, () -> pause = null);
    pause = begun;
    return begun;
  }

  /** Lets a paused inode stay so when the others go on. */
  public Pause pauseOne(long inode) {
    Pause begun = new Pause(each -> each == inode, () -> singlePauses.remove(inode));
    checkState(singlePauses.putIfAbsent(inode, begun) == null, "inode %s is paused twice", inode);
    return begun;
  }

  /** Repeats the cache's run if the inode is paused. Number 0 is paused only with all others. */
  public void awaitUnpaused(long inode) {
    Pause current = pauseOf(inode);
    if (current != null) {
      throw MetadataCache.retryAfter(() -> Caller.await(current::awaitEnd));
    }
  }

  synchronized void add(long inode) {
    delegated.add(rangeOf(inode));
    used(inode);
  }

  /**
   * Returns those of the numbers that were delegated. A return of any other could undo a grant that
   * is in flight.
   */
  synchronized List<Range<Long>> remove(Collection<Range<Long>> inodes) {
    List<Range<Long>> removed = new ArrayList<>();
    for (Range<Long> range : inodes) {
      removed.addAll(delegated.subRangeSet(range).asRanges());
      delegated.remove(range);
      if (range.lowerEndpoint() < endNumber && range.upperEndpoint() > nextNumber) {
        nextNumber = Math.min(endNumber, range.upperEndpoint());
      }
    }
    return removed;
  }

  synchronized void used(long inode) {
    usedNanos.putLast(inode, nowNanos);
  }

  synchronized void reserved(long first, int count) {
    nextNumber = first;
    endNumber = first + count;
    if (!ownsAll) {
      delegated.add(Range.closedOpen(nextNumber, endNumber));
    }
  }

  synchronized boolean hasNumber() {
    return nextNumber < endNumber;
  }

  /** Returns 0 if none is reserved. */
  synchronized long takeNumber() {
    if (!hasNumber()) {
      return 0;
    }
    if (!ownsAll) {
      used(nextNumber);
    }
    return nextNumber++;
  }

  public synchronized void tick(long nanos) {
    nowNanos = nanos;
  }

  /** A copy of all delegated numbers. */
  public synchronized RangeSet<Long> delegated() {
    return TreeRangeSet.create(delegated);
  }

  /** The delegated inodes that have not been changed for some time. */
  public synchronized RangeSet<Long> idle(Duration time) {
    while (!usedNanos.isEmpty() && nowNanos - usedNanos.firstEntry().getValue() >= time.toNanos()) {
      usedNanos.pollFirstEntry();
    }
    RangeSet<Long> idle = delegated();
    idle.remove(Range.closedOpen(nextNumber, endNumber));
    usedNanos.keySet().forEach(inode -> idle.remove(rangeOf(inode)));
    return idle;
  }
}
