package dev.trivet.files.internal.sharing;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.internal.changes.Changes;
import dev.trivet.files.internal.changes.Ownership;
import dev.trivet.files.internal.threads.LockOrder;
import dev.trivet.files.internal.threads.LockRank;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.ReturnState;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives up ownership: of delegations that are recalled or idle, and of the whole volume when a
 * second mount comes. It also takes the volume back when that mount has gone.
 *
 * <p>A call of this mount may be waiting for another mount's return, holding a request thread and
 * locks of the kernel. So nothing here waits for a call, for the front end or for another mount.
 * Thread-safe.
 */
final class Returns {
  private static final Logger LOG = LoggerFactory.getLogger(Returns.class);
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

  @GuardedBy("lock")
  private long nextIdleNanos;

  Returns(Parts parts, Acknowledger acknowledger, Grants grants) {
    this.parts = parts;
    this.changes = parts.changes();
    this.ownership = parts.ownership();
    this.acknowledger = acknowledger;
    this.grants = grants;
    this.newFiles = new NewFiles(parts.cluster()::nanoTime);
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

  /** Waits briefly, and does what is due. */
  void step() throws InterruptedException {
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
          getMarker("SharedMount.switch-failed"),
          "failed to commit all writes before a change of the volume's mounts or owners; retrying",
          e);
      if (changes.status().getRecalledCount() > 0
          && (e.code() == ErrorCode.NO_SPACE || e.code() == ErrorCode.QUOTA_EXCEEDED)) {
        parts
            .updates()
            .send(MountUpdate.newBuilder().setReturnState(ReturnState.RETURN_STATE_STALLED));
      }
      Thread.sleep(RETRY);
    }
  }

  private void doDue() {
    lock.lock();
    try {
      long now = parts.cluster().nanoTime();
      ownership.tick(now);
      if (ownership.ownsAll()) {
        if (!isOnlyWriter()) {
          share();
        }
      } else if (isOnlyWriter()) {
        becomeAlone();
      } else if (changes.status().getRecalledCount() > 0) {
        returnRecalled(changes.status().getRecalledList());
      } else if (!changes.status().getMayOwn()) {
        giveUp(ownership.delegated());
      } else if (now - nextIdleNanos >= 0) {
        nextIdleNanos = now + IDLE_INTERVAL.toNanos();
        giveUp(idle(IDLE));
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void returnRecalled(List<Long> recalled) {
    grants.contended(recalled);
    newFiles.recalled(recalled);
    if (!recalled.stream().allMatch(ownership::owns)) {
      // The return is in the journal already, or the response with the grant is still under way.
      changes.drain();
    }
    List<Long> owned = recalled.stream().filter(ownership::owns).toList();
    if (!owned.isEmpty()) {
      RangeSet<Long> inodes = idle(IDLE_AT_RECALL);
      owned.forEach(inode -> inodes.add(Ownership.rangeOf(inode)));
      giveUp(inodes);
    }
  }

  /** Leaves out files with buffered writes, whose upload could delay or fail the return. */
  private RangeSet<Long> idle(Duration time) {
    RangeSet<Long> idle = ownership.idle(time);
    parts.files().unclean().stream()
        .filter(file -> !file.isJournaled())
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
      if (!ownership.ownsAll()) {
        appendReturn(ImmutableRangeSet.of(Ownership.rangeOf(inode)));
      }
    } finally {
      lock.unlock();
    }
    changes.drain();
  }

  /** Returns all delegations, including those whose grant is in the journal. */
  void returnAll() {
    lock.lock();
    try {
      changes.drain();
      giveUp(ownership.delegated());
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void giveUp(RangeSet<Long> inodes) {
    if (!inodes.isEmpty()) {
      appendReturn(inodes);
      changes.drain();
    }
  }

  @GuardedBy("lock")
  private void appendReturn(RangeSet<Long> inodes) {
    whilePaused(
        inodes::contains,
        () -> {
          publishLocks(inodes::contains);
          changes.returnInodes(inodes.asRanges());
        });
  }

  /**
   * Runs an action when all accepted changes of some inodes are in the journal, and no more can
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
    whilePaused(
        inode -> true,
        () -> {
          changes.drain();
          publishLocks(inode -> true);
          setOwnsAll(false);
          parts.leases().revokeAll(parts.follower().applied() + 1);
          parts.updates().request(MountUpdate.newBuilder().setAlone(false));
        });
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
      setOwnsAll(true);
    }
    return isAlone;
  }

  private void setOwnsAll(boolean ownsAll) {
    synchronized (parts.cache()) {
      ownership.setOwnsAll(ownsAll);
    }
    parts.space().reset();
  }
}
