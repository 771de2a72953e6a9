package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.ObjectQueries.Garbage;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unlinks what nothing needs, once a minute.
 *
 * <p>Garbage: an extent whose last reference went ten minutes of log time ago. Readers that were
 * about to open it have done so by then, or hold it, and no command may name it again.
 *
 * <p>When the disk is low on space, garbage is unlinked after 15 to 30 seconds. That cannot lose
 * data, because garbage is never referenced again. At worst a slow read of deleted data fails, if
 * it reaches an extent that it does not hold.
 *
 * <p>Orphans: a file that no row knows. Its upload was given up, or the command that should name it
 * was refused, or its garbage row was dropped while this node was down. It goes only when a command
 * that names it would be refused: its upload began more than an hour ago by the log's time, of
 * which a command may take 45 minutes. This node may be behind the log; so it passes a read barrier
 * that begins after the file was seen, and looks again. For care, the file must also be older than
 * an hour by this machine's clock.
 *
 * <p>Owns the platform thread {@code extent-sweeper}.
 */
public final class Sweeper implements AutoCloseable {
  static final Duration GARBAGE_GRACE = Duration.ofMinutes(10);
  static final Duration ORPHAN_AGE = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(Sweeper.class);
  private static final long ROUND_SECONDS = 60;
  private static final long LOW_SPACE_ROUND_SECONDS = 15;
  private static final long BARRIER_SECONDS = 30;
  private static final long CLOSE_SECONDS = 5;
  private static final int PAGE = 500;

  /** Files that one round looks at: with more, a pass over all takes several rounds. */
  private static final int FILES_A_ROUND = 50_000;

  private final LocalExtents local;
  private final Store store;
  private final CommandLog log;
  private final InstantSource clock;
  private final AtomicLong unlinked = new AtomicLong();
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("extent-sweeper").daemon().factory());

  /** Where the next round goes on; null: at the beginning. Belongs to the thread. */
  private @Nullable ExtentId passed;

  /** The log time at the last call of {@link #sweepIfLowOnSpace}. Belongs to the thread. */
  private long previousLogTime;

  /** A file that no row knows. */
  private record Orphan(ExtentId id, long beganMillis) {}

  /** Everything belongs to who made it, and must outlive this. */
  public Sweeper(LocalExtents local, Store store, CommandLog log, InstantSource clock) {
    this.local = local;
    this.store = store;
    this.log = log;
    this.clock = clock;
  }

  public void start() {
    var _ =
        thread.scheduleWithFixedDelay(this::round, ROUND_SECONDS, ROUND_SECONDS, TimeUnit.SECONDS);
    var _ =
        thread.scheduleWithFixedDelay(
            this::lowSpaceRound,
            LOW_SPACE_ROUND_SECONDS,
            LOW_SPACE_ROUND_SECONDS,
            TimeUnit.SECONDS);
  }

  /** How many files were unlinked since the start. */
  public long unlinkedCount() {
    return unlinked.get();
  }

  /** Ends the thread; the store must still be open. */
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("a round of the sweeper did not end in time");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void round() {
    try {
      sweepGarbage();
      sweepOrphans();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.info("no read barrier, so that orphans stay for now: {}", e.toString());
    } catch (RuntimeException e) {
      // The thread's edge: the next round tries again.
      LOG.warn("a round of the sweeper failed", e);
    }
  }

  private void lowSpaceRound() {
    try {
      sweepIfLowOnSpace();
    } catch (RuntimeException e) {
      // The regular round reports what keeps failing.
      LOG.debug("an early sweep failed", e);
    }
  }

  /**
   * Unlinks what was garbage at the previous call already. The grace is not measured in log time,
   * which stands still in an idle cluster.
   */
  void sweepIfLowOnSpace() {
    long seen = previousLogTime;
    previousLogTime = logTime();
    if (local.space().usage().isLow()) {
      sweepGarbageBefore(seen + 1);
    }
  }

  void sweepGarbage() {
    sweepGarbageBefore(logTime() - GARBAGE_GRACE.toMillis());
  }

  private long logTime() {
    try (ReadView view = store.view()) {
      return Counter.LOG_TIME.in(view);
    }
  }

  private void sweepGarbageBefore(long before) {
    Garbage last = null;
    List<Garbage> page;
    do {
      try (ReadView view = store.view()) {

        page = ObjectQueries.garbage(view, last, before, PAGE);
      }
      for (Garbage garbage : page) {
        if (local.isHere(garbage.id())) {
          var _ = unlink(garbage.id());
        }
        last = garbage;
      }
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
    for (Orphan orphan : orphans) {
      if (unlink(orphan.id())) {
        LOG.info("nothing refers to extent {}: unlinked", orphan.id());
      }
    }
  }

  private List<Orphan> orphans() {
    // These are no part of the pages below.
    List<Orphan> orphans = new ArrayList<>(orphansOf(local.damaged()));
    int looked = 0;
    List<ExtentId> page;
    do {
      page = local.ids(passed, PAGE);
      orphans.addAll(orphansOf(page));
      looked += page.size();
      passed = page.size() == PAGE ? page.getLast() : null;
    } while (passed != null && looked < FILES_A_ROUND);
    return orphans;
  }

  private List<Orphan> orphansOf(List<ExtentId> ids) {
    List<ExtentId> unknown;
    long logTime;
    try (ReadView view = store.view()) {
      logTime = Counter.LOG_TIME.in(view);
      unknown = ids.stream().filter(id -> ObjectQueries.extent(view, id) == null).toList();
    }
    return unknown.stream()
        .filter(this::isOldFile)
        .map(id -> new Orphan(id, beganMillis(id)))
        .filter(orphan -> isExpired(orphan, logTime))
        .toList();
  }

  /** No command that names it would be accepted any more. */
  private static boolean isExpired(Orphan orphan, long logTime) {
    return logTime - orphan.beganMillis() > ORPHAN_AGE.toMillis();
  }

  private boolean isOldFile(ExtentId id) {
    try {
      Instant completed = local.completedAt(id);
      return completed != null && completed.plus(ORPHAN_AGE).isBefore(clock.instant());
    } catch (TrivetException e) {
      // Then it stays.
      LOG.warn("the file of extent {} does not tell its age: {}", id, e.getMessage());
      return false;
    }
  }

  /** In the far future when the file does not tell: then it stays. */
  private long beganMillis(ExtentId id) {
    try {
      return local.read(id, ExtentReader::beganMillis);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.DATA_CORRUPT) {
        // Nobody can read a byte of it: its own age is enough.
        return 0;
      }
      LOG.warn("extent {} does not tell its age: {}", id, e.getMessage());
      return Long.MAX_VALUE;
    }
  }

  /** What somebody still reads, or the disk does not give up, stays until a later round. */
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
