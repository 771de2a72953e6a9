package dev.trivet.node;

import dev.trivet.duties.Duty;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.extents.DiskSpace;
import dev.trivet.peer.Member;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.SpaceAlarm;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.alarms.SpaceAlarms;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures this node's free space, and raises and clears its NOSPACE alarm; no operator has to
 * disarm it.
 *
 * <p>While the alarm is raised, it compacts deleted rows away, for at most half of the time. The
 * leader also clears the alarms of members that are removed or away.
 *
 * <p>When volumes and blobs have nearly filled the disk, it takes a snapshot twice a minute, so
 * that the Raft log is purged before it uses the space reserved for keys. It also compacts tables
 * that are mostly deleted rows, such as those of small files.
 *
 * <p>Runs on its own thread.
 */
final class DiskSpaceMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final long PROPOSAL_WAIT_SECONDS = 10;

  /** A snapshot is not removed before this age, because it may be in transfer to another node. */
  private static final Duration SNAPSHOT_AGE = Duration.ofSeconds(30);

  /** Compaction must not use up the margin for write-back, and two snapshots keep its old files. */
  private static final long TIDY_SPARE_BYTES = 16 << 20;

  /** A compaction of the whole store is one call, which shows no progress. */
  private static final Duration LONGEST_COMPACTION = Duration.ofHours(1);

  private final CommandLog log;
  private final Runnable renewSnapshot;
  private final Supplier<List<Member>> members;
  private final Store store;
  private final Member self;
  private final SpaceLimits limits;
  private final DiskSpace disk;
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("space-watch", Schedule.timeCritical(ROUND))
          .showing(progress)
          .running(this::round);

  /**
   * No space is reclaimed before this monotonic time, because reclaiming loads the disk heavily.
   */
  private long restsUntil = System.nanoTime();

  /** No snapshot is requested before this time. */
  private long keepsUntil = System.nanoTime();

  private volatile long liveBytes;

  /**
   * @param renewSnapshot requests a snapshot, if anything was applied since the last one
   */
  DiskSpaceMonitor(
      CommandLog log,
      Runnable renewSnapshot,
      Supplier<List<Member>> members,
      Store store,
      Member self,
      SpaceLimits limits,
      DiskSpace disk) {
    this.disk = disk;
    this.log = log;
    this.renewSnapshot = renewSnapshot;
    this.members = members;
    this.store = store;
    this.self = self;
    this.limits = limits;
  }

  Duty duty() {
    return duty;
  }

  /** The size of the store's live rows at the last round. Thread-safe. */
  long liveBytes() {
    return liveBytes;
  }

  void round() throws InterruptedException, ExecutionException, TimeoutException {
    List<Long> raised;
    List<Long> corruptAndAway;
    try (ReadView view = store.view()) {
      raised = SpaceAlarms.members(view);
      corruptAndAway =
          SpaceAlarms.members(view, SpaceAlarms.Kind.CORRUPT).stream()
              .filter(Layout.awayIn(view)::contains)
              .toList();
    }
    // The steps below propose the alarm's state again, so they must see what this round decided.
    boolean isRaised = updateAlarm(raised.contains(self.id()));
    if (log.leadership().isSelf()) {
      for (long member : corruptAndAway) {
        propose(SpaceAlarm.newBuilder().setMemberId(member).setIsCorrupt(true).setIsRaised(false));
      }
      for (long member : raised) {
        if (!isInUse(member)) {
          propose(member, false);
        }
      }
    }
    if (isRaised) {
      if (isInUse(self.id())) {
        renewSnapshot();
      }
      // Last: it takes long, and may fail.
      reclaim();
    } else if (disk.usage().isNearlyFull() && isInUse(self.id())) {
      tidy();
    }
  }

  private void tidy() throws InterruptedException, ExecutionException, TimeoutException {
    long now = System.nanoTime();
    if (now - keepsUntil < 0) {
      return;
    }
    keepsUntil = now + SNAPSHOT_AGE.toNanos();
    // Changes nothing, but a snapshot is written only after a new entry.
    propose(self.id(), false);
    progress.allow(LONGEST_COMPACTION);
    try {
      store.reclaim(TIDY_SPARE_BYTES);
    } finally {
      renewSnapshot.run();
    }
  }

  /** A node that is still being added, or is away, must not block the cluster's writes. */
  private boolean isInUse(long id) {
    try (ReadView view = store.view()) {
      if (Layout.awayIn(view).contains(id)) {
        return false;
      }
    }
    return members.get().stream().anyMatch(member -> member.id() == id);
  }

  /** Raises or clears this node's alarm if necessary, and returns whether it is raised now. */
  private boolean updateAlarm(boolean isRaised)
      throws InterruptedException, ExecutionException, TimeoutException {
    long live = store.size().live();
    liveBytes = live;
    long usable = disk.usage().inodes().areExhausted() ? 0 : store.usableBytes();
    if (!isRaised && limits.isExceeded(live, usable) && isInUse(self.id())) {
      LOG.warn(
          "no space: the store holds {} bytes, quota {}; the disk has {} left, reserve {}",
          live,
          limits.quotaBytes(),
          usable,
          limits.reserveBytes());
      propose(self.id(), true);
      return true;
    }
    if (isRaised && limits.hasRoom(live, usable)) {
      LOG.info("space again: the store holds {} bytes, the disk has {} left", live, usable);
      propose(self.id(), false);
      return false;
    }
    return isRaised;
  }

  private void reclaim() {
    long began = System.nanoTime();
    if (began - restsUntil < 0 || limits.hasRoom(store.size().live(), store.usableBytes())) {
      return;
    }
    progress.allow(LONGEST_COMPACTION);
    try {
      store.reclaim();
    } finally {
      long ended = System.nanoTime();
      restsUntil = ended + (ended - began);
    }
  }

  /** Requests a snapshot, because older snapshots still hold the space of deleted rows. */
  private void renewSnapshot() throws InterruptedException, ExecutionException, TimeoutException {
    long now = System.nanoTime();
    if (now - keepsUntil >= 0 && !limits.hasRoom(store.size().live(), store.usableBytes())) {
      keepsUntil = now + SNAPSHOT_AGE.toNanos();
      // An idle cluster needs a new entry, or no snapshot is written.
      propose(self.id(), true);
      renewSnapshot.run();
    }
  }

  private void propose(long member, boolean isRaised)
      throws InterruptedException, ExecutionException, TimeoutException {
    propose(SpaceAlarm.newBuilder().setMemberId(member).setIsRaised(isRaised));
  }

  private void propose(SpaceAlarm.Builder alarm)
      throws InterruptedException, ExecutionException, TimeoutException {
    log.propose(Command.newBuilder().setSpaceAlarm(alarm).build())
        .get(PROPOSAL_WAIT_SECONDS, TimeUnit.SECONDS);
  }
}
