package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.Outage;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.placement.Placement;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the referenced extents that this node lacks, because it was down or slow when they were
 * written, a copy was damaged, or the disk is new. With a layout, it fetches only those of its own
 * partitions.
 *
 * <p>The duty {@code missing-extents} scans the table of missing extents, is woken when an entry
 * adds to it, and runs the copies on a few virtual threads. An extent that no node supplies is
 * retried with a backoff that doubles up to half a minute.
 *
 * <p>It does not fetch the extents with the fewest copies first; only moves and healing are ordered
 * so, by partition.
 */
public final class MissingFetcher implements AppliedListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MissingFetcher.class);
  private static final int COPIES_AT_ONCE = 4;
  private static final int PAGE = 256;
  private static final Duration ROUND = Duration.ofSeconds(2);
  private static final long CLOSE_SECONDS = 5;
  private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * The backoff if the nodes have only part of the bytes, because each attempt copies that part.
   */
  private static final long HOPELESS_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** A backoff is dropped this long after it ends, because its extent may have been deleted. */
  private static final long PAUSE_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** At most this many backoffs are tracked. Further failed extents are retried in every round. */
  private static final int MAX_PAUSES = 10_000;

  private static final int MAX_LOST = 10_000;

  /** One partition is compared with the disk this often, and so each of them daily. */
  private static final long COMPARISON_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final LocalExtents local;
  private final MissingRows rows;
  private final Placement placement;
  private final ExtentCopier copier;
  private final LongSupplier nanoClock;
  private final Semaphore copies = new Semaphore(COPIES_AT_ONCE);
  private final Set<ExtentId> inFlight = ConcurrentHashMap.newKeySet();
  private final Map<ExtentId, Pause> pauses = new ConcurrentHashMap<>();
  private final Set<ExtentId> lost = ConcurrentHashMap.newKeySet();
  private final Outage outage = new Outage();
  private final AtomicLong fetched = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final ExecutorService copyThreads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("extent-copy").factory());
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("missing-extents", Schedule.every(ROUND).startingAtOnce())
          .logging(DutyEvents.failingAs(getMarker("MissingFetcher.round-failed")))
          .showing(progress)
          .running(this::step);

  /**
   * The number of requested comparisons of the table with the disk, including the one at startup.
   */
  private final AtomicLong asked = new AtomicLong(1);

  /** The value of {@link #asked} before the last completed comparison. */
  private volatile long looked;

  private volatile boolean isClosing;

  /** The partitions that this node held in the last round. Confined to the thread. */
  private BitSet compared = new BitSet();

  /** When the last routine comparison ran, and for which partition. Confined to the thread. */
  private long comparedNanos;

  private int comparedPartition;

  /** When a failed extent may be retried, on the monotonic clock. */
  private record Pause(long untilNanos, long lengthNanos) {}

  /** The caller owns the arguments, which must outlive this object. */
  public MissingFetcher(LocalExtents local, Placement placement) {
    this(local, placement, System::nanoTime);
  }

  MissingFetcher(LocalExtents local, Placement placement, LongSupplier nanoClock) {
    this.placement = placement;
    this.local = local;
    this.rows = new MissingRows(local, placement, progress::note);
    this.copier = new ExtentCopier(local, placement, this::noteLost, _ -> progress.note());
    this.nanoClock = nanoClock;
    this.comparedNanos = nanoClock.getAsLong();
  }

  public void start() {
    start(DutyRunner.standalone());
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  /** How many extents were fetched since the start. */
  public long fetchedCount() {
    return fetched.get();
  }

  /** How often since startup an extent could not be fetched or stored. */
  public long failedCount() {
    return failed.get();
  }

  /**
   * The number of referenced extents that every member was asked for and none could supply, up to
   * 10,000. An extent counts until it is fetched or deleted, even if a member goes down meanwhile.
   * On a node that lags, it may count extents that the others have deleted. Thread-safe.
   */
  public long lostCount() {
    return lost.size();
  }

  private void noteLost(ExtentId id) {
    if (lost.size() < MAX_LOST) {
      lost.add(id);
    }
  }

  /** The number of extents with a tracked backoff. */
  int pauseCount() {
    return pauses.size();
  }

  /**
   * Whether the table of missing extents is complete. At startup and after a snapshot is installed,
   * all extents must first be compared with the disk.
   */
  public boolean isReconciled() {
    return looked == asked.get();
  }

  @Override
  public void onApplied(Applied applied) {
    for (Change change : applied.changes()) {
      if (change instanceof Change.ExtentReleased(var id)) {
        lost.remove(id);
      } else if (change instanceof Change.LayoutChanged
          || (change instanceof Change.ExtentReferenced(var id) && !local.isHere(id))) {
        duty.wake();
      }
    }
  }

  @Override
  public void onRestored() {
    var _ = asked.incrementAndGet();
    duty.wake();
  }

  /** Ends the threads; the store must still be open. */
  @Override
  public void close() {
    isClosing = true;
    duty.stop();
    copyThreads.shutdownNow();
    var _ = duty.awaitEnd(Duration.ofSeconds(CLOSE_SECONDS));
    try {
      if (!copyThreads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("copies of extents did not end in time");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void step() throws IOException, InterruptedException {
    try {
      round();
    } catch (IOException | RuntimeException e) {
      // The table may be incomplete now, so the next round compares it with the disk.
      var _ = asked.incrementAndGet();
      throw e;
    }
  }

  private void round() throws IOException, InterruptedException {
    local.tidy(() -> {
      progress.note();
      return isClosing;
    });
    // Read first, so that a snapshot installed meanwhile triggers another comparison.
    long now = asked.get();
    BitSet held = placement.heldPartitions();
    // A partition that has just moved here may lack extents that no member could supply.
    held.stream()
        .filter(partition -> looked != now || !compared.get(partition))
        .takeWhile(_ -> !isClosing)
        .forEach(rows::reconcile);
    if (isClosing) {
      return;
    }
    compared = held;
    looked = now;
    rows.noteDamaged();
    if (!placement.network().isSelfMember()) {
      // A layout later in the log may give this node only a share, at a limited rate.
      return;
    }
    rows.noteSought();
    lost.removeIf(
        id -> rows.referencedSize(id) == null || !placement.belongsHere(id) || local.isHere(id));
    long nanos = nanoClock.getAsLong();
    maybeCompareNext(held, nanos);
    pauses.values().removeIf(pause -> nanos - pause.untilNanos > PAUSE_MEMORY_NANOS);
    if (pauses.isEmpty() && outage.ended()) {
      LOG.info("fetches of missing extents no longer fail");
    }
    ExtentId after = null;
    List<ExtentId> page;
    // If a snapshot is installed meanwhile, reconcile before the rest of a long table.
    do {
      page = rows.page(after, PAGE);
      long fetchedBefore = fetched.get();
      long failedBefore = failed.get();
      for (ExtentId id : page) {
        if (isClosing) {
          return;
        }
        consider(id);
        progress.note();
        after = id;
      }
      if (pauses.size() >= MAX_PAUSES
          && fetched.get() == fetchedBefore
          && failed.get() - failedBefore > PAGE / 2) {
        // The disk is full or the others are down, and these extents have no backoff of their own.
        TimeUnit.NANOSECONDS.sleep(FIRST_PAUSE_NANOS);
      }
    } while (page.size() == PAGE && isReconciled());
  }

  /** Finds the files that have vanished and that nothing reads. */
  private void maybeCompareNext(BitSet held, long nanos) {
    if (nanos - comparedNanos >= COMPARISON_NANOS) {
      comparedNanos = nanos;
      comparedPartition = (comparedPartition + 1) % Layout.PARTITIONS;
      if (held.get(comparedPartition)) {
        rows.reconcile(comparedPartition);
      }
    }
  }

  private void consider(ExtentId id) throws InterruptedException {
    // A move copies its partition at a limited rate. The partition is reconciled afterwards.
    if (local.isHere(id) || !placement.isHolderOf(id)) {
      forget(id);
      return;
    }
    // An extent that is still being uploaded here needs no copy.
    if (isPaused(id) || inFlight.contains(id) || local.isArriving(id)) {
      return;
    }
    copies.acquire();
    inFlight.add(id);
    boolean isStarted = false;
    try {
      if (!isClosing) {
        copyThreads.execute(() -> fetch(id));
        isStarted = true;
      }
    } finally {
      if (!isStarted) {
        release(id);
      }
    }
  }

  private void fetch(ExtentId id) {
    try {
      Long size = rows.referencedSize(id);
      if (size != null) {
        copier.copy(id, size, rows.logTime());
        long count = fetched.incrementAndGet();
        LOG.debug("extent {} was fetched, number {} since the start", id, count);
      }
      forget(id);
    } catch (TrivetException e) {
      if (!isClosing) {
        boolean isDamaged = e.code() == ErrorCode.DATA_CORRUPT;
        pause(id, isDamaged ? HOPELESS_PAUSE_NANOS : 0);
        // Damage concerns one extent, so each is named.
        if (isDamaged || outage.failed(e.code())) {
          LOG.info("extent {} is still missing: {}", id, e.getMessage());
        }
      }
    } catch (RuntimeException e) {
      // The thread's last-resort handler.
      LOG.error("fetching extent {} failed", id, e);
      pause(id, 0);
    } finally {
      release(id);
    }
  }

  private void release(ExtentId id) {
    inFlight.remove(id);
    copies.release();
  }

  private void forget(ExtentId id) {
    rows.remove(id);
    pauses.remove(id);
    lost.remove(id);
  }

  private boolean isPaused(ExtentId id) {
    Pause pause = pauses.get(id);
    return pause != null && pause.untilNanos - nanoClock.getAsLong() > 0;
  }

  private void pause(ExtentId id, long leastNanos) {
    failed.incrementAndGet();
    @Nullable Pause last = pauses.get(id);
    if (last == null && pauses.size() >= MAX_PAUSES) {
      return;
    }
    long length =
        last == null ? FIRST_PAUSE_NANOS : Math.min(2 * last.lengthNanos, LONGEST_PAUSE_NANOS);
    pauses.put(id, new Pause(nanoClock.getAsLong() + Math.max(length, leastNanos), length));
  }
}
