package dev.trivet.node;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.Schedule;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.proto.blobs.MaintainObjects;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.DropGarbage;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.backup.content.RestoreCleanup;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.keys.KeyQueries;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.state.objects.LifecycleScan;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.standby.StandbyWork;
import dev.trivet.state.volumes.VolumeGarbageCollector;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.IndexBackfill;
import dev.trivet.store.Cursor;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the leader's periodic commands: taking leadership (once per term, before anything may
 * expire), ending overdue sessions, expiring objects by lifecycle rules, and dropping old garbage.
 *
 * <p>Nothing is decided here: the state machine evaluates each command at the entry's time and
 * term, identically on all nodes. A lost proposal is retried in the next round, and a duplicate has
 * no effect.
 *
 * <p>These are two duties, so that a failing scan of objects cannot keep sessions from expiring.
 * Each has at most one proposal in flight.
 */
final class LeaderDuties {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderDuties.class);

  /** How late an expiry may be noticed. */
  private static final Duration ROUND = Duration.ofMillis(200);

  /**
   * How long a round works on the backlog of compactions and deletions. It must outpace any load
   * that adds to the backlog, and still leave the log to other commands most of the time.
   */
  private static final Duration BACKLOG_WORK = Duration.ofMillis(100);

  private static final int EXPIRE_LIMIT = 1_000;
  private static final int GARBAGE_LIMIT = 10_000;

  /**
   * Longer than the grace period after which nodes unlink garbage; a node that was down for longer
   * finds its leftovers by its sweep. The state machine drops no younger garbage.
   */
  private static final long GARBAGE_KEPT_MILLIS = ObjectCommands.MAX_UPLOAD_AGE_MILLIS;

  /**
   * A standby receives rows down to the hard limit, and cannot be promoted or free any space before
   * it has merged them. So the merge may also use the margin between that limit and the reserve.
   */
  private static final long MERGE_MARGIN_BYTES = 64L << 20;

  private static final long PROPOSAL_WAIT_SECONDS = 10;

  private final CommandLog log;
  private final Store store;
  private final SteadyClock clock;
  private final String self;
  private final Supplier<ExtentCapacity> fullestRoom;
  private final DiskSpace disk;
  private final LifecycleScan lifecycle = new LifecycleScan();
  private final List<Duty> duties =
      List.of(
          Duty.named("session-expiry", Schedule.timeCritical(ROUND)).running(this::expire),
          Duty.named("object-lifecycle", Schedule.every(ROUND)).running(this::maintainObjects));

  /**
   * The fullest member's space; null on a follower and while no work depends on it. It is measured
   * by the duty that may wait for other members.
   */
  private volatile @Nullable ExtentCapacity room;

  LeaderDuties(
      CommandLog log,
      Store store,
      SteadyClock clock,
      String self,
      Supplier<ExtentCapacity> fullestRoom,
      DiskSpace disk) {
    this.disk = disk;
    this.fullestRoom = fullestRoom;
    this.log = log;
    this.store = store;
    this.clock = clock;
    this.self = self;
  }

  List<Duty> all() {
    return duties;
  }

  /** Leadership may be lost at any moment. The next leader's round does the remaining work. */
  private void expire() throws InterruptedException, ExecutionException, TimeoutException {
    Leadership leadership = log.leadership();
    if (!leadership.isSelf()) {
      return;
    }
    long term = leadership.term();
    boolean hasTaken;
    boolean isAnyDue;
    long logTime;
    long now = clock.millis();
    try (ReadView view = store.view()) {
      hasTaken = Counter.LEADERSHIP_TERM.in(view) == term;
      isAnyDue =
          LeaseQueries.anyDueBy(view, now)
              || BackupRuns.anyDueBy(view, now)
              || RestoreCleanup.anyDueBy(view, now)
              || hasBacklog(view);
      logTime = Counter.LOG_TIME.in(view);
    }
    clock.catchUp(logTime);
    if (!hasTaken) {
      propose(
          Command.newBuilder()
              .setTakeLeadership(TakeLeadership.newBuilder().setMember(self))
              .build());
      LOG.info(
          getMarker("LeaderDuties.took-leadership-in-term"), "took leadership in term {}", term);
    } else if (isAnyDue) {
      long began = System.nanoTime();
      do {
        propose(Command.newBuilder().setExpireDue(expiry()).build());
      } while (System.nanoTime() - began < BACKLOG_WORK.toNanos() && hasBacklog());
    }
  }

  private ExpireDue.Builder expiry() {
    try (ReadView view = store.view()) {
      boolean pausesBackfill = IndexBackfill.hasBacklog(view) && !hasRoomForBackfill();
      return ExpireDue.newBuilder()
          .setLimit(EXPIRE_LIMIT)
          .setPausesBackfill(pausesBackfill)
          .setPausesClones(pausesClones())
          .setPausesMerge(pausesMerge(view));
    }
  }

  /**
   * The cleaner frees nothing without the index. So the backfill may use three quarters of the room
   * that the cleaner has below the hard limit, as far as this node's reserve shows it.
   */
  private boolean hasRoomForBackfill() {
    ExtentCapacity fullest = room;
    return fullest != null && fullest.aboveHardLimit() > -disk.usage().reserveRoom() / 4 * 3;
  }

  /** An unfilled clone is usable, because it reads the rows of its origin. */
  private boolean pausesClones() {
    ExtentCapacity fullest = room;
    return fullest != null && fullest.isNearlyFull();
  }

  private boolean pausesMerge(ReadView view) {
    ExtentCapacity fullest = room;
    return fullest != null
        && fullest.aboveHardLimit() < -MERGE_MARGIN_BYTES
        && StandbyState.isMerging(view);
  }

  private boolean mayNeedRoom() {
    try (ReadView view = store.view()) {
      return IndexBackfill.hasBacklog(view)
          || VolumeQueries.hasSweepBacklog(view)
          || StandbyWork.hasBacklog(view);
    }
  }

  private void maintainObjects() throws InterruptedException, ExecutionException, TimeoutException {
    Leadership leadership = log.leadership();
    room = leadership.isSelf() && mayNeedRoom() ? fullestRoom.get() : null;
    if (!leadership.isSelf()) {
      return;
    }
    boolean hasOldGarbage;
    MaintainObjects objectWork;
    long now = clock.millis();
    try (ReadView view = store.view()) {
      if (Counter.LEADERSHIP_TERM.in(view) != leadership.term()) {
        return;
      }
      hasOldGarbage =
          isFirstGarbageOlderThan(
              view, Math.min(now - GARBAGE_KEPT_MILLIS, BackupRuns.heldSinceMillis(view)));
      objectWork = StandbyState.isActive(view) ? null : lifecycle.step(view, now);
    }
    if (objectWork != null) {
      propose(Command.newBuilder().setMaintainObjects(objectWork).build());
    }
    if (hasOldGarbage) {
      DropGarbage drop =
          DropGarbage.newBuilder()
              .setBeforeMillis(now - GARBAGE_KEPT_MILLIS)
              .setLimit(GARBAGE_LIMIT)
              .build();
      propose(Command.newBuilder().setDropGarbage(drop).build());
    }
  }

  private boolean hasBacklog() {
    try (ReadView view = store.view()) {
      return hasBacklog(view);
    }
  }

  private boolean hasBacklog(ReadView view) {
    boolean hasDeletions =
        KeyQueries.hasCompactionBacklog(view)
            || VolumeGarbageCollector.hasBacklog(view, pausesClones());
    return (hasDeletions && !StandbyState.isActive(view))
        || (StandbyWork.hasBacklog(view) && !pausesMerge(view))
        || (IndexBackfill.hasBacklog(view) && hasRoomForBackfill());
  }

  private void propose(Command command)
      throws InterruptedException, ExecutionException, TimeoutException {
    log.propose(command).get(PROPOSAL_WAIT_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Rows of garbage begin with the time, eight bytes big-endian, so that the oldest comes first.
   */
  private static boolean isFirstGarbageOlderThan(ReadView view, long millis) {
    try (Cursor cursor = view.scan(Table.GARBAGE, new byte[0], null)) {
      return cursor.next() && ByteBuffer.wrap(cursor.key()).getLong() < millis;
    }
  }
}
