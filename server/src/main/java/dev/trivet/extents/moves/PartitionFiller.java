package dev.trivet.extents.moves;

import dev.trivet.duties.Progress;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.Outage;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentCopier;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.placement.Placement;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the partitions that move to this node, and finishes their moves.
 *
 * <p>It works in short turns, each on the partition with the fewest reachable copies. Copying
 * starts before the move is fenced. What finishes a move is a scan after the fence: any extent that
 * it does not see was uploaded to a majority of the next holders. Nothing here must survive a
 * restart.
 *
 * <p>Confined to one thread; the copies run on virtual threads that end with their turn.
 */
final class PartitionFiller {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionFiller.class);
  private static final int COPIES_AT_ONCE = 4;
  private static final int PAGE = 500;
  private static final int MAX_LOST = 100_000;
  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long PROPOSAL_SECONDS = 10;
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final LocalExtents local;
  private final Placement placement;
  private final CommandLog log;
  private final Lock unlinking;
  private final LongSupplier nanoClock;
  private final ExtentCopier copier;
  private final Bandwidth bandwidth = new Bandwidth(System.nanoTime());
  private final AtomicLong receivedBytes = new AtomicLong();
  private final Progress progress = new Progress();
  private final Outage outage = new Outage();
  private final Map<Integer, Fill> fills = new TreeMap<>();

  /** Extents that every member was asked for in vain. They do not hold up a move. */
  private final Set<ExtentId> lost = ConcurrentHashMap.newKeySet();

  /** Null if a copy has succeeded, or a move has ended, since the last failure. */
  private final AtomicReference<@Nullable Stall> stall = new AtomicReference<>();

  /**
   * Whether the current turn replaces copies that are lost or unreachable, and so does not give way
   * to commits.
   */
  private volatile boolean isUrgent;

  private record Stall(ErrorCode code, long sinceNanos) {}

  /** The progress of one move. */
  private static final class Fill {
    Partition partition;
    @Nullable ExtentId passed;
    boolean isPassComplete;
    long notBeforeNanos;
    long backoffNanos = FIRST_BACKOFF_NANOS;

    /** Why a copy of the current pass failed. */
    volatile @Nullable RuntimeException failure;

    Fill(Partition partition, long nowNanos) {
      this.partition = partition;
      this.notBeforeNanos = nowNanos;
    }
  }

  PartitionFiller(
      LocalExtents local,
      Placement placement,
      CommandLog log,
      Lock unlinking,
      LongSupplier nanoClock) {
    this.local = local;
    this.placement = placement;
    this.log = log;
    this.unlinking = unlinking;
    this.nanoClock = nanoClock;
    this.copier = new ExtentCopier(local, placement, this::noteLost, this::pace);
  }

  /** Thread-safe. */
  Progress progress() {
    return progress;
  }

  long receivedBytes() {
    return receivedBytes.get();
  }

  /** Other errors than a full disk may pass, so they count only once they last. Thread-safe. */
  String stallError() {
    Stall current = stall.get();
    return current != null
            && (current.code == ErrorCode.NO_SPACE
                || nanoClock.getAsLong() - current.sinceNanos >= STALL_NANOS)
        ? current.code.name()
        : "";
  }

  void run() throws InterruptedException, ExecutionException, TimeoutException {
    for (Fill fill = next(); fill != null; fill = next()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      if (fill.isPassComplete) {
        finish(fill);
      } else {
        copyForOneTurn(fill);
      }
    }
  }

  private @Nullable Fill next() {
    Layout layout = placement.layout();
    if (layout == null) {
      return null;
    }
    long now = nanoClock.getAsLong();
    for (Partition partition : layout.partitions()) {
      boolean isIncoming = partition.incoming().equals(placement.network().self().name());
      Fill known = fills.get(partition.number());
      if (known != null && (!isIncoming || known.partition.epoch() != partition.epoch())) {
        fills.remove(partition.number());
        stall.set(null);
        lost.removeIf(id -> id.partition() == partition.number());
      }
      if (isIncoming) {
        fills.computeIfAbsent(partition.number(), _ -> new Fill(partition, now)).partition =
            partition;
      }
    }
    // Only a move whose last pass failed has a longer backoff.
    if (fills.values().stream().allMatch(fill -> fill.backoffNanos == FIRST_BACKOFF_NANOS)
        && outage.ended()) {
      LOG.info("copies of partitions no longer fail");
    }
    return fills.values().stream()
        .filter(fill ->
            now - fill.notBeforeNanos >= 0 && (!fill.isPassComplete || fill.partition.isFenced()))
        .min(Comparator.comparingInt(this::rank))
        .orElse(null);
  }

  /**
   * The lowest goes first. Finishing is quick and frees another disk; copies that probably fail
   * must not delay the others.
   */
  private int rank(Fill fill) {
    if (fill.isPassComplete) {
      return 0;
    }
    int copies = placement.reachableHolders(fill.partition).size();
    return copies == 0 || fill.backoffNanos == MAX_BACKOFF_NANOS ? Integer.MAX_VALUE : copies;
  }

  private void copyForOneTurn(Fill fill) throws InterruptedException {
    long began = nanoClock.getAsLong();
    isUrgent = placement.reachableHolders(fill.partition).size() < fill.partition.holders().size();
    List<ExtentId> page = page(fill.partition, fill.passed);
    Semaphore permits = new Semaphore(COPIES_AT_ONCE);
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("partition-copy").factory())) {
      for (ExtentId id : page) {
        if (isWanted(id) && !local.isArriving(id)) {
          acquire(permits, threads);
          threads.execute(() -> copy(fill, id, permits));
        }
        fill.passed = id;
        if (nanoClock.getAsLong() - began > TURN_NANOS) {
          return;
        }
      }
    }
    fill.isPassComplete = page.size() < PAGE;
  }

  private static void acquire(Semaphore permits, ExecutorService threads)
      throws InterruptedException {
    try {
      permits.acquire();
    } catch (InterruptedException e) {
      threads.shutdownNow();
      throw e;
    }
  }

  private void copy(Fill fill, ExtentId id, Semaphore permits) {
    try {
      ExtentRecord record;
      long logTime;
      try (ReadView view = placement.store().view()) {
        record = ObjectQueries.extent(view, id);
        logTime = Counter.LOG_TIME.in(view);
      }
      if (record == null || record.getReferences() == 0) {
        return;
      }
      // The space below the soft limit belongs to data that mounts have accepted.
      if (local.space().usage().aboveSoftLimit() < record.getSizeBytes()) {
        throw ErrorCode.NO_SPACE.exception("this node has no room for extent " + id);
      }
      copier.copy(id, record.getSizeBytes(), logTime);
      stall.set(null);
    } catch (RuntimeException e) {
      fill.failure = e;
      ErrorCode code = codeOf(e);
      // Before the fence there is no retry, which alone shows that an error lasts.
      if (code == ErrorCode.NO_SPACE || (fill.partition.isFenced() && isWanted(id))) {
        long now = nanoClock.getAsLong();
        stall.updateAndGet(last -> new Stall(code, last == null ? now : last.sinceNanos));
      }
    } finally {
      permits.release();
    }
  }

  /** Requires a fenced move. Schedules another pass, which is not needed if the move finishes. */
  private void finish(Fill fill) throws InterruptedException, ExecutionException, TimeoutException {
    RuntimeException failure = fill.failure;
    fill.failure = null;
    fill.passed = null;
    fill.isPassComplete = false;
    fill.backoffNanos =
        failure == null ? FIRST_BACKOFF_NANOS : Math.min(2 * fill.backoffNanos, MAX_BACKOFF_NANOS);
    fill.notBeforeNanos = nanoClock.getAsLong() + fill.backoffNanos;
    if (isComplete(fill.partition)) {
      // Apply rejects it if the move was cancelled.
      var _ =
          log.propose(fill.partition.finishMove(placement.network().self().id()))
              .get(PROPOSAL_SECONDS, TimeUnit.SECONDS);
    } else if (failure != null && outage.failed(codeOf(failure))) {
      LOG.info(
          "failed to copy all of partition {}, and will retry: {}",
          fill.partition.number(),
          failure.toString());
    }
  }

  private static ErrorCode codeOf(RuntimeException failure) {
    return failure instanceof TrivetException known ? known.code() : ErrorCode.INTERNAL;
  }

  private boolean isComplete(Partition partition) throws InterruptedException {
    unlinking.lockInterruptibly();
    try {
      for (List<ExtentId> page = page(partition, null);
          !page.isEmpty();
          page = page(partition, page.getLast())) {
        if (page.stream().anyMatch(this::isWanted)) {
          return false;
        }
      }
      return true;
    } finally {
      unlinking.unlock();
    }
  }

  private boolean isWanted(ExtentId id) {
    return !local.isHere(id) && !lost.contains(id);
  }

  private List<ExtentId> page(Partition partition, @Nullable ExtentId after) {
    progress.note();
    try (ReadView view = placement.store().view()) {
      return ObjectQueries.referencedInPartition(view, partition.number(), after, PAGE);
    }
  }

  /**
   * A full set makes room for the current partition, or all moves could be stuck with a part of
   * theirs.
   */
  private void noteLost(ExtentId id) {
    if (lost.size() < MAX_LOST || lost.removeIf(other -> other.partition() != id.partition())) {
      lost.add(id);
    }
  }

  private void pace(int bytes) {
    receivedBytes.addAndGet(bytes);
    if (!isUrgent) {
      local.priority().giveWay();
    }
    long bytesPerSecond;
    try (ReadView view = placement.store().view()) {
      bytesPerSecond = Counter.MOVE_BYTES_PER_SECOND.in(view);
    }
    try {
      long pauseNanos = bandwidth.take(bytes, bytesPerSecond, System.nanoTime());
      progress.allow(Duration.ofNanos(Math.max(0, pauseNanos)));
      TimeUnit.NANOSECONDS.sleep(pauseNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }
}
