package dev.trivet.cleaner;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Cleans volumes and packs small objects, one bounded step at a time. It has no thread: the caller
 * sets the pace.
 *
 * <p>Confined to one thread.
 */
public final class Cleaner {
  /**
   * What a pass may copy on a full disk. It must leave most of the margins in {@link DiskSpace} to
   * mounts and keys.
   */
  private static final long MIN_BUDGET_BYTES = 16 << 20;

  /** Emptied extents are freed only towards the end of a pass, so its copies need extra space. */
  private static final long MAX_BUDGET_BYTES = 4L << 30;

  private static final Duration SHORT_OF_SPACE_PERIOD = Duration.ofMinutes(2);

  private final Store store;
  private final CommandLog log;
  private final DiskSpace disk;
  private final ExtentStorage extents;
  private final InstantSource clock;
  private final CleanerPolicy policy;
  private final SliceCopier copier;
  private final Schedule schedule;
  private final AtomicLong passes = new AtomicLong();
  private final Rescue rescue;
  private final Eraser eraser;
  private @Nullable IndexedPass running;

  /** Rounds of rewriting and passes take turns. */
  private boolean isTurnOfRewriting;

  private Instant rewritingPausedUntil = Instant.MIN;

  /** The consecutive steps of rewriting that failed, and the cause of the last. */
  private int rewritingFailures;

  private @Nullable ErrorCode rewritingFailure;

  /** What rewriting has copied since it last waited for the sweeper. */
  private long rewrittenBytes;

  private Instant pausedUntil = Instant.MIN;

  /** Set when the nodes had no room for a copy, although the last measurement showed some. */
  private Instant shortOfSpaceUntil = Instant.MIN;

  /**
   * @param clock only its differences matter; it should be monotonic
   */
  public Cleaner(
      Store store,
      CommandLog log,
      ExtentStorage extents,
      DiskSpace disk,
      InstantSource clock,
      CleanerPolicy policy) {
    this.store = store;
    this.log = log;
    this.disk = disk;
    this.extents = extents;
    this.clock = clock;
    this.policy = policy;
    this.copier = new SliceCopier(store, log, extents);
    this.schedule = new Schedule(policy);
    Function<RewriteRound.Choice, RewriteRound> rounds =
        choice -> new RewriteRound(policy, store, copier, extents, choice);
    this.rescue = new Rescue(store, extents, rounds);
    this.eraser = new Eraser(store, copier, rounds, clock.instant());
  }

  /**
   * Reads one page of slices, or writes one extent and waits for its command.
   *
   * @return false if there is nothing to do now, as on a follower
   * @throws TrivetException if an upload or a command failed; the volume is retried later
   */
  public boolean step() {
    if (!log.leadership().isSelf()) {
      running = null;
      rescue.abandon();
      eraser.abandon();
      schedule.forgetFailures();
      rewritingFailures = 0;
      return false;
    }
    isTurnOfRewriting = !isTurnOfRewriting;
    return isTurnOfRewriting ? stepRewriting() || stepPass() : stepPass() || stepRewriting();
  }

  private boolean stepRewriting() {
    Instant now = clock.instant();
    try (ReadView view = store.view()) {
      if (now.isBefore(rewritingPausedUntil) || !mayClean(view)) {
        return false;
      }
    }
    boolean isShortOfSpace = now.isBefore(shortOfSpaceUntil) || room().isNearlyFull();
    long movedBefore = copier.movedBytes();
    try {
      // A rescue frees nothing while the lost data is still referenced.
      boolean hasWork =
          (!isShortOfSpace && rescue.step(now))
              || eraser.step(now, isShortOfSpace ? Mode.SHORT_OF_SPACE : Mode.AT_REST);
      rewritingFailures = 0;
      return hasWork;
    } catch (TrivetException e) {
      rewritingFailures++;
      rewritingFailure = e.code();
      noteFailure(e);
      rewritingPausedUntil = clock.instant().plus(policy.retryDelay());
      throw e;
    } finally {
      rewrittenBytes = isShortOfSpace ? rewrittenBytes + copier.movedBytes() - movedBefore : 0;
      if (rewrittenBytes >= MIN_BUDGET_BYTES) {
        // The sweeper must free the emptied extents before more is copied.
        rewrittenBytes = 0;
        rewritingPausedUntil = clock.instant().plus(policy.retryDelay());
      }
    }
  }

  private static boolean mayClean(ReadView view) {
    return SpaceIndex.isComplete(view) && !StandbyState.isActive(view);
  }

  /** The space for copies: that of the fullest member, unless a layout spreads the extents. */
  private ExtentCapacity room() {
    ExtentCapacity spread = extents.spreadRoom();
    ExtentCapacity room = spread == null ? extents.fullestRoom() : spread;
    return room == null ? disk.room() : room;
  }

  private void noteFailure(TrivetException failure) {
    if (failure.code() == ErrorCode.NO_SPACE) {
      shortOfSpaceUntil = clock.instant().plus(SHORT_OF_SPACE_PERIOD);
    }
  }

  private boolean stepPass() {
    IndexedPass current = running == null ? startPass() : running;
    if (current == null) {
      return false;
    }
    // Any exception abandons the pass.
    running = null;
    IndexedPass.Result result;
    try {
      result = current.step();
    } catch (TrivetException e) {
      noteFailure(e);
      schedule.failed(current.job(), e.code(), clock.instant());
      throw e;
    }
    if (result == null) {
      running = current;
    } else {
      endPass(current.job(), result);
    }
    return true;
  }

  /**
   * Reports work that is put off although it has been retried. Steps go on with other volumes
   * meanwhile, so their success says nothing about it.
   *
   * @throws TrivetException with the code of the last attempt's failure
   */
  public void requireNothingStuck() {
    ErrorCode cause = rewritingFailures > 1 ? rewritingFailure : schedule.lastingFailure();
    if (cause != null) {
      throw cause.exception("the cleaner keeps putting off a volume or bucket");
    }
  }

  /** Whether the current pass is on a disk that is nearly full, and so should not be slowed. */
  public boolean isUrgent() {
    return running != null && running.job().mode() == Mode.SHORT_OF_SPACE;
  }

  /** A {@link dev.trivet.metrics.MetricSource}. Thread-safe. */
  public void addMetrics(MetricsPage page) {
    page.counter("trivet_cleaner_passes_total", "Completed passes over a volume.", passes.get());
    page.counter(
        "trivet_cleaner_moved_bytes_total", "Live data that was moved.", copier.movedBytes());
  }

  private @Nullable IndexedPass startPass() {
    Instant now = clock.instant();
    if (now.isBefore(pausedUntil)) {
      return null;
    }
    ExtentCapacity room = room();
    boolean isShortOfSpace = now.isBefore(shortOfSpaceUntil) || room.isNearlyFull();
    Schedule.Job job;
    try (ReadView view = store.view()) {
      if (!mayClean(view)) {
        return null;
      }
      job = schedule.next(view, now, isShortOfSpace);
    }
    long budgetBytes =
        isShortOfSpace
            ? MIN_BUDGET_BYTES
            : Math.clamp(room.aboveSoftLimit() / 4, MIN_BUDGET_BYTES, MAX_BUDGET_BYTES);
    return job == null ? null : new IndexedPass(policy, store, copier, job, budgetBytes);
  }

  private void endPass(Schedule.Job job, IndexedPass.Result result) {
    Instant now = clock.instant();
    passes.incrementAndGet();
    schedule.ended(job, result, now);
    if (job.mode() == Mode.SHORT_OF_SPACE && result.hasCopied()) {
      // The sweeper must free the emptied extents before more is copied.
      pausedUntil = now.plus(policy.retryDelay());
    }
  }
}
