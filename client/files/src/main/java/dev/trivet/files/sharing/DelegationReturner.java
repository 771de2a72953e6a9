package dev.trivet.files.sharing;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.posix.DelegationRules;
import dev.trivet.proto.sharing.MountUpdate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives up ownership: of delegations that are recalled or idle, and of the whole volume when a
 * second mount comes. It also takes the volume back when that mount has gone.
 *
 * <p>A call of this mount may be waiting for another mount's return, holding a request thread and
 * locks of the kernel. So nothing here waits for a call, for the front end or for another mount.
 * Nor does a return wait for the write-back of another inode. Thread-safe.
 */
final class DelegationReturner {
  private static final Logger LOG = LoggerFactory.getLogger(DelegationReturner.class);
  private static final Duration CHECK = Duration.ofMillis(250);
  private static final Duration RETRY = Duration.ofMillis(500);
  private static final Duration IDLE = Duration.ofSeconds(5);

  /** A mount that needs one inode often needs others next. */
  private static final Duration IDLE_AT_RECALL = Duration.ofMillis(500);

  /** An fsync behind a return waits for Raft, so idle inodes are returned in batches. */
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);

  private final Parts parts;
  private final Changes changes;
  private final Ownership ownership;
  private final Acknowledger acknowledger;
  private final Grants grants;
  private final NewFiles newFiles;
  private final Semaphore wakeUps = new Semaphore(0);
  private final ReentrantLock lock = LockOrder.newLock(LockRank.RETURNS);

  @GuardedBy("lock") private long nextIdleNanos;

  /** Whether a return was appended since the last step. Written under the lock. */
  private volatile boolean hasAppended;

  @GuardedBy("lock") private final UnfinishedReturns unfinished;

  DelegationReturner(Parts parts, Acknowledger acknowledger, Grants grants) {
    this.parts = parts;
    this.changes = parts.changes();
    this.ownership = parts.ownership();
    this.acknowledger = acknowledger;
    this.grants = grants;
    this.newFiles = new NewFiles(parts.cluster()::nanoTime);
    this.unfinished = new UnfinishedReturns(parts, grants);
    this.nextIdleNanos = parts.cluster().nanoTime();
    ownership.tick(nextIdleNanos);
  }

  /** Called when the mount's status may have changed. */
  void wakeIfAwaited() {
    if (changes.status().getRecalledCount() > 0 || (ownership.ownsAll() && !isOnlyWriter())) {
      wakeUps.release();
    }
  }

  boolean isOnlyWriter() {
    return changes.status().getMountCount() == 1 && !parts.cluster().isReadOnly();
  }

  /** Does what is due until the session is over. */
  void run() throws InterruptedException {
    try {
      while (!parts.cluster().isOver()) {
        step();
      }
    } finally {
      lock.lock();
      try {
        unfinished.abandonWriteBacks();
      } finally {
        lock.unlock();
      }
    }
  }

  private void step() throws InterruptedException {
    if (wakeUps.tryAcquire(CHECK.toNanos(), TimeUnit.NANOSECONDS)) {
      wakeUps.drainPermits();
    }
    try {
      doDue();
    } catch (TrivetException e) {
      if (parts.cluster().isOver()) {
        return;
      }
      LOG.warn(
          "failed to commit all writes before a change of the volume's mounts or owners; retrying",
          e);
      Thread.sleep(RETRY);
    }
  }

  private void doDue() {
    lock.lock();
    try {
      long now = parts.cluster().nanoTime();
      ownership.tick(now);
      List<Long> recalled = changes.status().getRecalledList();
      if (ownership.ownsAll()) {
        if (!isOnlyWriter()) {
          share();
        }
      } else if (isOnlyWriter() && recalled.isEmpty() && unfinished.isEmpty()) {
        becomeAlone();
      } else {
        returnDue(recalled, now);
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private void returnDue(List<Long> recalled, long now) {
    grants.contended(recalled);
    newFiles.recalled(recalled);
    if (!recalled.stream().allMatch(ownership::owns)) {
      // The return is in the queue already, or the response with the grant is still in flight.
      var _ = unfinished.tryDrain();
    }
    unfinished.finishWriteBacks(
        inode -> appendQueued(ImmutableRangeSet.of(Ownership.rangeOf(inode))));
    RangeSet<Long> due = due(recalled, now);
    if (!due.isEmpty()) {
      appendReturn(due);
    }
    List<Long> awaited =
        Stream.concat(recalled.stream(), unfinished.stalled().stream()).distinct().toList();
    if (hasAppended || !awaited.stream().allMatch(ownership::owns)) {
      hasAppended = false;
      unfinished.commitReturns(awaited);
    }
    unfinished.report(recalled);
  }

  @GuardedBy("lock") private RangeSet<Long> due(List<Long> recalled, long now) {
    RangeSet<Long> due = TreeRangeSet.create();
    recalled.stream().filter(ownership::owns).forEach(inode -> due.add(Ownership.rangeOf(inode)));
    if (!changes.status().getMayOwn()) {
      due.addAll(ownership.delegated());
    } else if (!due.isEmpty()) {
      due.addAll(idle(IDLE_AT_RECALL));
    } else if (now - nextIdleNanos >= 0) {
      nextIdleNanos = now + IDLE_INTERVAL.toNanos();
      due.addAll(idle(IDLE));
    }
    unfinished.adjust(due);
    return due;
  }

  /** Leaves out files with buffered writes, whose upload could delay or fail the return. */
  private RangeSet<Long> idle(Duration time) {
    RangeSet<Long> idle = ownership.idle(time);
    parts.files().unclean().stream()
        .filter(file -> !file.isQueued())
        .forEach(file -> idle.remove(Ownership.rangeOf(file.number())));
    return idle;
  }

  void created(long inode, long directory) {
    if (!ownership.owns(directory) && ownership.owns(inode)) {
      newFiles.created(inode, directory);
    }
  }

  /** Commits the return of a file that was just flushed, if its recall is to be expected. */
  void returnIfAwaited(long inode) {
    if (ownership.ownsAll() || !newFiles.takeIfAwaited(inode) || !lock.tryLock()) {
      return;
    }
    try {
      appendReturnOf(inode);
    } finally {
      lock.unlock();
    }
    changes.drain();
  }

  /** Appends the return of an inode, if it is delegated. */
  void returnEarly(long inode) {
    if (ownership.ownsAll() || !ownership.owns(inode)) {
      return;
    }
    lock.lock();
    try {
      appendReturnOf(inode);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private void appendReturnOf(long inode) {
    if (!ownership.ownsAll() && !unfinished.isWritingBack(inode)) {
      appendReturn(ImmutableRangeSet.of(Ownership.rangeOf(inode)));
    }
  }

  /** Returns all delegations, including those whose grant is in the queue. */
  void returnAll() {
    lock.lock();
    try {
      changes.drain();
      RangeSet<Long> inodes = ownership.delegated();
      if (!inodes.isEmpty()) {
        whilePaused(inodes::contains, () -> appendQueued(inodes));
        changes.drain();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Appends the return of those inodes whose changes are in the queue without a wait. The others
   * become unfinished.
   */
  @GuardedBy("lock") private void appendReturn(RangeSet<Long> inodes) {
    RangeSet<Long> queued = TreeRangeSet.create(inodes);
    Ownership.Pause pause = ownership.pause(inodes::contains);
    try (pause) {
      Map<Long, CompletableFuture<Void>> flushes =
          parts.files().startFlush(inode -> inodes.contains(inode) && ownership.owns(inode));
      for (Map.Entry<Long, CompletableFuture<Void>> flush : flushes.entrySet()) {
        if (flush.getValue().state() != Future.State.SUCCESS) {
          queued.remove(Ownership.rangeOf(flush.getKey()));
          unfinished.writingBack(flush.getKey(), flush.getValue());
          var _ = flush.getValue().whenComplete((result, failure) -> wakeUps.release());
        }
      }
      appendQueued(queued);
    }
  }

  /** The inodes must be paused, with all their changes in the queue. */
  private void appendQueued(RangeSet<Long> inodes) {
    if (!inodes.isEmpty()) {
      publishLocks(inodes::contains);
      changes.returnInodes(inodes.asRanges());
      hasAppended = true;
    }
  }

  /**
   * Runs an action when all accepted changes of some inodes are in the queue, and no more can
   * follow.
   */
  private void whilePaused(LongPredicate inodes, Runnable action) {
    Ownership.Pause pause = ownership.pause(inodes);
    try (pause) {
      parts.files().flushAll(inodes);
      action.run();
    }
  }

  /** An open file may be getting its first lock just now. */
  private void publishLocks(LongPredicate inodes) {
    Set<Long> files = new HashSet<>(parts.locks().lockedFiles());
    parts.files().all().forEach(file -> files.add(file.number()));
    files.stream().filter(inodes::test).forEach(parts.locks()::publish);
  }

  /** The new mount waits until this has ended. */
  private void share() {
    Ownership.Pause pause = ownership.pause(inode -> true);
    try (pause) {
      List<Long> kept = flushOrKeep();
      changes.drain();
      publishLocks(inode -> true);
      while (!tryDisown(kept)) {
        changes.drain();
      }
      parts.space().reset();
      parts.leases().revokeAll(parts.follower().applied() + 1);
      parts.updates().request(MountUpdate.newBuilder().setAlone(false).addAllKept(kept));
    }
  }

  /** Writes back all files. Returns those that have failed, if they can stay as delegations. */
  private List<Long> flushOrKeep() {
    boolean mayKeep = changes.status().getIsDelegated();
    List<Long> kept = new ArrayList<>();
    parts
        .files()
        .startFlush(inode -> true)
        .forEach((inode, queued) -> {
          try {
            Futures.join(queued);
          } catch (TrivetException e) {
            if (!mayKeep || kept.size() == DelegationRules.MAX_AT_ONCE) {
              throw e;
            }
            kept.add(inode);
          }
        });
    return kept;
  }

  /** Fails if a kept file has just joined the queue, with an entry that only a lone mount makes. */
  private boolean tryDisown(List<Long> kept) {
    synchronized (parts.cache()) {
      if (!kept.stream().allMatch(parts.cache()::isCommitted)) {
        return false;
      }
      ownership.setOwnsAll(false, kept);
      return true;
    }
  }

  /**
   * Does nothing if another mount has come meanwhile, or the kernel may still have an outdated
   * name.
   */
  void becomeAlone() {
    whilePaused(
        inode -> true,
        () -> {
          changes.drain();
          long applied = parts.follower().applied();
          acknowledger.releaseAll(applied);
          if (acknowledger.acknowledgeable(applied) == applied) {
            parts.locks().becomeAlone(() -> requestAlone(applied));
          }
        });
  }

  private boolean requestAlone(long applied) {
    boolean isAlone =
        parts
            .updates()
            .request(MountUpdate.newBuilder().setAcknowledged(applied).setAlone(true))
            .getIsAlone();
    if (isAlone) {
      synchronized (parts.cache()) {
        ownership.setOwnsAll(true, List.of());
      }
      parts.space().reset();
    }
    return isAlone;
  }
}
