package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.placement.Placement;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.objects.Erasures;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.ObjectQueries.Garbage;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unlinks the files of extents that nothing needs.
 *
 * <p>Garbage: an extent that has lost its last reference. No command may refer to it again, so
 * unlinking it cannot lose data, and uploads in progress are not affected. The grace period only
 * serves readers that looked up the extent before and do not hold it yet. A volume's garbage gets
 * 30 seconds, because its reads are short and are retried. A blob's gets ten minutes, for downloads
 * through a node that cannot be asked. When the disk is low on space, and up to a requested
 * erasure, all garbage gets 10 seconds. The periods are counted in this node's ticks, because log
 * time does not advance in an idle cluster; after a restart, ten minutes of log time suffice as
 * well.
 *
 * <p>Garbage from after the start of a running backup stays until that backup ends, unless the disk
 * is low on space: then the backup fails instead of the cluster's writes.
 *
 * <p>Orphans: a file without a row. Its upload was abandoned, the command that should reference it
 * was rejected, or its garbage row was dropped while this node was down. It is unlinked only once a
 * command that references it would be rejected: its upload began more than an hour of log time ago,
 * and commands are accepted for 45 minutes. An fsynced journal entry may name it too, so that hour
 * ends at the opening of the oldest unclosed journal. This node may lag behind the log, so it
 * passes a read barrier that starts after the file was seen, and checks again. As a precaution, the
 * file must also be more than an hour old by this machine's clock.
 *
 * <p>A reader may be on a node without a copy. So the other members are asked what their readers
 * hold before anything is unlinked.
 *
 * <p>Garbage and orphans are two duties, which share no state.
 */
public final class ExtentGarbageCollector implements AutoCloseable {
  static final Duration GARBAGE_GRACE = Duration.ofMinutes(10);
  static final Duration ORPHAN_AGE = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(ExtentGarbageCollector.class);
  private static final Duration ROUND = Duration.ofMinutes(1);
  private static final Duration TICK = Duration.ofSeconds(5);
  private static final int GRACE_TICKS = (int) GARBAGE_GRACE.dividedBy(TICK);
  private static final long TICKS_PER_ROUND = ROUND.dividedBy(TICK);
  static final int VOLUME_GRACE_TICKS = 6;
  static final int LOW_SPACE_GRACE_TICKS = 2;
  private static final long BARRIER_SECONDS = 30;
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);
  private static final int PAGE = 500;

  /** The files checked per round. With more files, a full pass takes several rounds. */
  private static final int FILES_A_ROUND = 5_000;

  private static final int LOW_SPACE_FILES_A_ROUND = 50_000;

  private final LocalExtents local;
  private final Store store;
  private final CommandLog log;
  private final InstantSource clock;
  private final Function<List<ExtentId>, Set<ExtentId>> heldElsewhere;
  private final AtomicLong unlinked = new AtomicLong();
  private final Progress garbageProgress = new Progress();
  private final Progress orphanProgress = new Progress();
  private final Duty garbageDuty =
      Duty.named("garbage-sweeper", Schedule.every(TICK))
          .logging(DutyEvents.failingAs(getMarker("ExtentGarbageCollector.early-sweep-failed")))
          .showing(garbageProgress)
          .running(this::sweepDueGarbage);
  private final Duty orphanDuty =
      Duty.named("orphan-sweeper", Schedule.every(ROUND))
          .logging(
              new DutyEvents(
                  getMarker("ExtentGarbageCollector.failed"),
                  getMarker("ExtentGarbageCollector.postponed"),
                  getMarker("ExtentGarbageCollector.recovered")))
          .showing(orphanProgress)
          .running(this::sweepOrphans);

  /** Where the next round continues; null for the beginning. Confined to the orphans' duty. */
  private @Nullable ExtentId passed;

  /** The log time at the latest ticks, the newest first. Confined to the garbage's duty. */
  private final List<Long> tickTimes = new ArrayList<>();

  /** Ticks have handled the garbage from before these log times. Confined to that duty. */
  private long allSweptTo;

  private long volumesSweptTo;
  private long tickCount;

  /** A file without a row. */
  private record Orphan(ExtentId id, long beganMillis) {}

  /** The caller owns the arguments, which must outlive this object. */
  public ExtentGarbageCollector(
      LocalExtents local, Store store, CommandLog log, InstantSource clock) {
    this(local, store, log, clock, _ -> Set.of());
  }

  /** The same for a node with other members. */
  public ExtentGarbageCollector(
      LocalExtents local, Placement placement, CommandLog log, InstantSource clock) {
    this(local, placement.store(), log, clock, placement::heldElsewhere);
  }

  private ExtentGarbageCollector(
      LocalExtents local,
      Store store,
      CommandLog log,
      InstantSource clock,
      Function<List<ExtentId>, Set<ExtentId>> heldElsewhere) {
    this.heldElsewhere = heldElsewhere;
    this.local = local;
    this.store = store;
    this.log = log;
    this.clock = clock;
  }

  public void start() {
    start(DutyRunner.standalone());
  }

  public void start(DutyRunner runner) {
    runner.start(garbageDuty);
    runner.start(orphanDuty);
  }

  /** How many files were unlinked since the start. */
  public long unlinkedCount() {
    return unlinked.get();
  }

  /** Ends the duties; the store must still be open. */
  @Override
  public void close() {
    garbageDuty.close();
    orphanDuty.close();
    if (!garbageDuty.awaitEnd(CLOSE_LIMIT) || !orphanDuty.awaitEnd(CLOSE_LIMIT)) {
      LOG.warn("a round of the sweeper did not end in time");
    }
  }

  private void sweepDueGarbage() {
    if (++tickCount % TICKS_PER_ROUND == 0) {
      sweepGarbage();
    }
    tick();
  }

  /** Unlinks the garbage whose short grace period has ended since the last tick. */
  void tick() {
    tickTimes.addFirst(logTime());
    if (tickTimes.size() > GRACE_TICKS + 1) {
      tickTimes.removeLast();
    }
    if (local.space().usage().isLow()) {
      long time = logTimeTicksAgo(LOW_SPACE_GRACE_TICKS);
      sweepGarbage(allSweptTo, time + 1, _ -> true);
      allSweptTo = time;
    } else {
      long time = logTimeTicksAgo(VOLUME_GRACE_TICKS);
      sweepGarbage(volumesSweptTo, time + 1, this::isOfVolume);
      volumesSweptTo = time;
      long erased = Math.min(logTimeTicksAgo(LOW_SPACE_GRACE_TICKS), erasedMillis());
      if (erased > allSweptTo) {
        sweepGarbage(allSweptTo, erased + 1, _ -> true);
        allSweptTo = erased;
      }
    }
  }

  /** Unlinks all old garbage, and has the next tick retry what was held or arrived late. */
  void sweepGarbage() {
    allSweptTo = 0;
    volumesSweptTo = 0;
    long before = Math.max(logTime() - GARBAGE_GRACE.toMillis(), logTimeTicksAgo(GRACE_TICKS) + 1);
    sweepGarbage(0, before, _ -> true);
  }

  /** Negative if this node has not run for that long. */
  private long logTimeTicksAgo(int ticks) {
    return ticks < tickTimes.size() ? tickTimes.get(ticks) : -1;
  }

  /** The garbage from up to this log time belongs to an erasure that an operator has requested. */
  private long erasedMillis() {
    try (ReadView view = store.view()) {
      return Erasures.last(view).getRewrittenMillis();
    }
  }

  private boolean isOfVolume(ExtentId id) {
    try (ReadView view = store.view()) {
      ExtentRecord record = ObjectQueries.extent(view, id);
      return record != null && record.getVolumeId() != 0;
    }
  }

  private long logTime() {
    try (ReadView view = store.view()) {
      return Counter.LOG_TIME.in(view);
    }
  }

  private void sweepGarbage(long from, long before, Predicate<ExtentId> isWanted) {
    Garbage last = new Garbage(new ExtentId(0, 0), Math.max(0, from));
    List<Garbage> page;
    do {
      try (ReadView view = store.view()) {

        long held = local.space().usage().isLow() ? before : BackupRuns.heldSinceMillis(view);
        page = ObjectQueries.garbage(view, last, Math.min(before, held), PAGE);
      }
      for (ExtentId id :
          notHeldElsewhere(page.stream().map(Garbage::id).filter(local::isHere).filter(isWanted))) {
        var _ = unlink(id);
        garbageProgress.note();
      }
      garbageProgress.note();
      last = page.isEmpty() ? last : page.getLast();
    } while (page.size() == PAGE);
  }

  void sweepOrphans() throws InterruptedException, ExecutionException, TimeoutException {
    List<Orphan> orphans = orphans();
    if (orphans.isEmpty()) {
      return;
    }
    var _ = log.readBarrier().get(BARRIER_SECONDS, TimeUnit.SECONDS);
    try (ReadView view = store.view()) {
      orphans.removeIf(orphan -> ObjectQueries.extent(view, orphan.id()) != null);
    }
    for (ExtentId id : notHeldElsewhere(orphans.stream().map(Orphan::id))) {
      orphanProgress.note();
      if (unlink(id)) {
        LOG.info("nothing refers to extent {}: unlinked", id);
      }
    }
  }

  private List<ExtentId> notHeldElsewhere(Stream<ExtentId> ids) {
    return ids.gather(Gatherers.windowFixed(PAGE))
        .flatMap(page -> page.stream().filter(Predicate.not(heldElsewhere.apply(page)::contains)))
        .toList();
  }

  private List<Orphan> orphans() {
    // The pages below do not include damaged extents.
    List<Orphan> orphans = new ArrayList<>(orphansOf(local.damaged()));
    int limit = local.space().usage().isLow() ? LOW_SPACE_FILES_A_ROUND : FILES_A_ROUND;
    List<ExtentId> files = local.ids(passed, limit);
    files.stream()
        .gather(Gatherers.windowFixed(PAGE))
        .map(this::orphansOf)
        .forEach(orphans::addAll);
    passed = files.size() == limit ? files.getLast() : null;
    return orphans;
  }

  private List<Orphan> orphansOf(List<ExtentId> ids) {
    orphanProgress.note();
    List<ExtentId> unknown;
    long expiredBefore;
    try (ReadView view = store.view()) {
      expiredBefore = uploadsExpiredBefore(view);
      unknown = ids.stream().filter(id -> ObjectQueries.extent(view, id) == null).toList();
    }
    return unknown.stream()
        .filter(this::isOldFile)
        .map(id -> new Orphan(id, beganMillis(id)))
        .filter(orphan -> orphan.beganMillis() < expiredBefore)
        .toList();
  }

  /**
   * No later command or replay can be the first to reference an upload that began before this log
   * time. It never goes back, so the rows may lag.
   */
  public static long uploadsExpiredBefore(Rows rows) {
    return Math.min(Counter.LOG_TIME.in(rows), Journals.oldestOpeningMillis(rows))
        - ORPHAN_AGE.toMillis();
  }

  private boolean isOldFile(ExtentId id) {
    try {
      Instant completed = local.completedAt(id);
      return completed != null && completed.plus(ORPHAN_AGE).isBefore(clock.instant());
    } catch (TrivetException e) {
      // A file of unknown age is retained.
      LOG.warn("failed to read the file time of extent {}: {}", id, e.getMessage());
      return false;
    }
  }

  /** When the upload began; the far future if that cannot be read, so that the file is retained. */
  private long beganMillis(ExtentId id) {
    try {
      return local.read(id, ExtentReader::beganMillis);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.DATA_CORRUPT) {
        // None of it is readable, so the file's own age is enough.
        return 0;
      }
      LOG.warn("failed to read the age of extent {}: {}", id, e.getMessage());
      return Long.MAX_VALUE;
    }
  }

  /**
   * Unlinks an extent. One that a reader holds, or that cannot be deleted, stays until a later
   * round.
   */
  private boolean unlink(ExtentId id) {
    try {
      boolean isUnlinked = local.deleteUnlessHeld(id);
      if (isUnlinked) {
        unlinked.incrementAndGet();
      }
      return isUnlinked;
    } catch (TrivetException e) {
      LOG.warn("extent {} stays: {}", id, e.getMessage());
      return false;
    }
  }
}
