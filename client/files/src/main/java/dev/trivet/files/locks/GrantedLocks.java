package dev.trivet.files.locks;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.Errno;
import dev.trivet.files.changes.StoredFiles;
import dev.trivet.files.feed.MountUpdater;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The locks that the cluster has granted to this mount, through all epochs.
 *
 * <p>When the mount learns of a new epoch, it reports these locks, and from then on ignores every
 * response of an earlier epoch. So a grant is either in the report or is never used, whatever a
 * deposed leader does. Thread-safe, provided that a file has one update at a time.
 */
final class GrantedLocks {
  private static final long FIRST_PAUSE_MILLIS = 5;
  private static final long LONGEST_PAUSE_MILLIS = 250;

  private static final Comparator<LockEpoch> ORDER =
      Comparator.comparingLong(LockEpoch::getIndex).thenComparingLong(LockEpoch::getTerm);

  private final StoredFiles store;
  private final MemoryLocks leader;
  private final ReentrantLock reporting = LockOrder.newLock(LockRank.LOCK_REPORTS);

  /** By inode. Changed under this object's monitor. */
  private final Map<Long, List<LockRange>> granted = new ConcurrentHashMap<>();

  /** The files that have an update in flight. */
  private final Set<Long> requested = ConcurrentHashMap.newKeySet();

  /** The latest epoch that is known. */
  @GuardedBy("this") private LockEpoch latest = LockEpoch.getDefaultInstance();

  /** Whether the cluster has this mount's report for that epoch. */
  @GuardedBy("this") private boolean isReported = true;

  GrantedLocks(StoredFiles store, MountUpdater updates) {
    this.store = store;
    this.leader = new MemoryLocks(store, updates);
  }

  /** Empty if the cluster has no lock of the file. */
  List<LockRange> of(long inode) {
    return granted.getOrDefault(inode, List.of());
  }

  /** Whether the cluster has a lock of the file, or may be granting one. */
  boolean mayHave(long inode) {
    // In this order, because a grant is recorded before its request ends.
    return requested.contains(inode) || granted.containsKey(inode);
  }

  /** Sends an update until it is decided in the epoch for which the mount has reported. */
  MountUpdateResult update(LockUpdate update) {
    boolean isRequested = !update.getIsTest() && requested.add(update.getInode());
    checkState(isRequested || update.getIsTest(), "a file has two updates of its locks");
    try {
      for (int attempt = 0; ; attempt++) {
        LockEpoch epoch = reportedEpoch();
        if (isInMemory(epoch)) {
          MountUpdateResult result = leader.update(epoch, update);
          if (!result.getIsStale() && accept(epoch, update, result)) {
            return result;
          }
        } else if (attempt > 1) {
          // The last retry has fetched the current epoch.
          throw new ErrnoException(Errno.ENOLCK);
        }
        prepareRetry(attempt);
      }
    } finally {
      if (isRequested) {
        requested.remove(update.getInode());
      }
    }
  }

  private synchronized boolean accept(
      LockEpoch epoch, LockUpdate update, MountUpdateResult result) {
    if (!epoch.equals(latest)) {
      return false;
    }
    if (update.getIsTest() || result.hasConflict()) {
      return true;
    }
    if (update.getRangesCount() == 0) {
      granted.remove(update.getInode());
    } else {
      granted.put(update.getInode(), update.getRangesList());
    }
    return true;
  }

  /** The first retry is immediate: a request has overtaken the attempt, or a holder has ended. */
  private void prepareRetry(int attempt) {
    if (attempt > 0) {
      long millis = Math.min(FIRST_PAUSE_MILLIS << Math.min(attempt - 1, 10), LONGEST_PAUSE_MILLIS);
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(millis));
      learn(store.follower().fetchStatus().getLockEpoch());
    }
  }

  private synchronized void learn(LockEpoch epoch) {
    if (ORDER.compare(epoch, latest) > 0) {
      latest = epoch;
      isReported = false;
    }
  }

  /** Reports the locks if a new epoch has begun, and returns the epoch. */
  LockEpoch reportedEpoch() {
    learn(store.follower().status().getLockEpoch());
    LockEpoch epoch = epochIfReported();
    if (epoch != null) {
      return epoch;
    }
    reporting.lock();
    try {
      for (int attempt = 1; (epoch = epochIfReported()) == null; attempt++) {
        if (!tryReport()) {
          prepareRetry(attempt);
        }
      }
      return epoch;
    } finally {
      reporting.unlock();
    }
  }

  private synchronized @Nullable LockEpoch epochIfReported() {
    return isReported ? latest : null;
  }

  @GuardedBy("reporting") private boolean tryReport() {
    LockEpoch epoch;
    List<LockUpdate> files = new ArrayList<>();
    synchronized (this) {
      epoch = latest;
      granted.forEach((inode, ranges) ->
          files.add(
              LockUpdate.newBuilder()
                  .setInode(inode)
                  .addAllRanges(ranges)
                  .setIsHeld(true)
                  .build()));
    }
    boolean isAccepted = !isInMemory(epoch) || leader.report(epoch, files);
    synchronized (this) {
      isReported = isAccepted && epoch.equals(latest);
    }
    return isAccepted;
  }

  /** Replaces all locks while no update is running, and reports them. */
  void replaceAll(Map<Long, List<LockRange>> files) {
    LockEpoch epoch = store.follower().fetchStatus().getLockEpoch();
    reporting.lock();
    try {
      synchronized (this) {
        learn(epoch);
        granted.clear();
        granted.putAll(files);
        isReported = false;
      }
      var _ = reportedEpoch();
    } finally {
      reporting.unlock();
    }
  }

  boolean isEmpty() {
    return granted.isEmpty();
  }

  void endWait(long inode) {
    LockEpoch epoch = reportedEpoch();
    if (isInMemory(epoch)) {
      leader.endWait(epoch, inode);
    }
  }

  /** False while the volume has a session that cannot report locks, as those of 0.4.0. */
  private static boolean isInMemory(LockEpoch epoch) {
    return epoch.getTerm() != 0;
  }
}
