package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.state.entry.ExtentId;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads extents in the background, so that a damaged copy is detected while others are intact. It
 * only detects damage: the read sets the copy aside, and {@link MissingFetcher} replaces it.
 *
 * <p>A pass starts at a random extent, because a node that restarts often would otherwise never
 * reach the last ones. It waits while this node has anything to repair, and skips files that are
 * less than a day old.
 *
 * <p>Owns the duty {@code extent-scrubber}.
 */
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

  /** A tenth of a slow disk's throughput. */
  private static final long BYTES_A_SECOND = 8 << 20;

  private static final Duration MIN_AGE = Duration.ofDays(1);
  private static final Duration FIRST_PAUSE = Duration.ofMinutes(10);
  private static final Duration PAUSE = Duration.ofDays(1);
  private static final long HEALING_SECONDS = 1;
  private static final long MAX_HEALING_SECONDS = 600;
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);
  private static final int PAGE = 10_000;

  /** Fewer than the operations that {@link Disk} admits, so that clients' reads find room. */
  private static final int READERS = 6;

  /** Shorter rests are added up, because a sleep takes far longer than a small extent is worth. */
  private static final long MIN_REST_NANOS = 1_000_000;

  private final LocalExtents local;
  private final BooleanSupplier isReconciled;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final Pace pace;
  private final AtomicLong passes = new AtomicLong();
  private final AtomicLong readBytes = new AtomicLong();
  private final AtomicLong owedNanos = new AtomicLong();
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("extent-scrubber", Schedule.every(PAUSE).startingAfter(FIRST_PAUSE))
          .logging(DutyEvents.failingAs(getMarker("Scrubber.pass-failed")))
          .showing(progress)
          .running(this::pass);

  /** The bytes read in the current pass. Confined to the thread, like the next field. */
  private long passBytes;

  /**
   * The number of damaged copies that were not repaired in time, because no node has all their
   * bytes.
   */
  private long hopeless;

  /**
   * The scrubber's limits.
   *
   * @param minAge younger files are skipped
   * @param healingSeconds how long the scan waits for a repair after it finds damage
   */
  record Pace(long bytesASecond, Duration minAge, long healingSeconds) {}

  /**
   * The caller owns the arguments, which must outlive this object.
   *
   * @param isReconciled whether this node knows which extents it lacks
   */
  public Scrubber(
      LocalExtents local,
      BooleanSupplier isReconciled,
      InstantSource clock,
      RandomGenerator random) {
    this(
        local, isReconciled, clock, random, new Pace(BYTES_A_SECOND, MIN_AGE, MAX_HEALING_SECONDS));
  }

  Scrubber(
      LocalExtents local,
      BooleanSupplier isReconciled,
      InstantSource clock,
      RandomGenerator random,
      Pace pace) {
    this.local = local;
    this.isReconciled = isReconciled;
    this.clock = clock;
    this.random = random;
    this.pace = pace;
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  /** Ends the duty. */
  @Override
  public void close() {
    duty.close();
    if (!duty.awaitEnd(CLOSE_LIMIT)) {
      LOG.warn("a pass of the scrubber did not end in time");
    }
  }

  /** A {@link dev.trivet.metrics.MetricSource}. Thread-safe. */
  public void addMetrics(MetricsPage page) {
    page.counter("trivet_scrubber_passes_total", "Completed background passes.", passes.get());
    page.counter(
        "trivet_scrubber_read_bytes_total",
        "Bytes verified, in the background or on request.",
        readBytes.get());
  }

  /** Reads each extent that is old enough once. */
  void pass() throws InterruptedException {
    passBytes = 0;
    hopeless = 0;
    ExtentId first = new ExtentId(random.nextLong(), random.nextLong());
    scrub(first, null);
    scrub(null, first);
    passes.incrementAndGet();
    if (passBytes > 0) {
      LOG.info("all extents were read through, {} bytes", passBytes);
    }
  }

  /**
   * Reads a range of extents.
   *
   * @param begin the exclusive lower bound; null for none
   * @param end the inclusive upper bound; null for none
   */
  private void scrub(@Nullable ExtentId begin, @Nullable ExtentId end) throws InterruptedException {
    ExtentId after = begin;
    List<ExtentId> page;
    do {
      page = local.ids(after, PAGE);
      for (ExtentId id : page) {
        if (end != null && id.compareTo(end) > 0) {
          return;
        }
        awaitHealthy();
        progress.note();
        if (isOld(id)) {
          passBytes += verify(id, pace.bytesASecond()).orElse(0);
        }
        after = id;
      }
    } while (page.size() == PAGE);
  }

  /** Waits for pending repairs, which already load the disk and the other nodes. */
  private void awaitHealthy() throws InterruptedException {
    long waited = 0;
    while (local.damagedCount() > hopeless || !isReconciled.getAsBoolean()) {
      TimeUnit.SECONDS.sleep(HEALING_SECONDS);
      progress.note();
      waited += HEALING_SECONDS;
      if (waited >= pace.healingSeconds()) {
        hopeless = local.damagedCount();
        waited = 0;
      }
    }
    if (Thread.interrupted()) {
      throw new InterruptedException("the scrubber is closed");
    }
  }

  private boolean isOld(ExtentId id) {
    try {
      Instant completed = local.completedAt(id);
      // Null if the file has vanished, which the read will detect.
      return completed == null || !completed.plus(pace.minAge()).isAfter(clock.instant());
    } catch (TrivetException e) {
      LOG.debug("failed to read the age of extent {}", id, e);
      return true;
    }
  }

  /**
   * Reads this node's copy of an extent at a limited rate, and sets it aside if it is damaged.
   * Thread-safe.
   *
   * @return its size; empty if there is no intact copy, or the thread was interrupted
   */
  public OptionalLong verify(ExtentId id, long bytesPerSecond) {
    return verify(id, bytesPerSecond, new ReentrantLock());
  }

  /**
   * @param resting the readers that share this lock rest one at a time, and so share the rate
   */
  private OptionalLong verify(ExtentId id, long bytesPerSecond, Lock resting) {
    if (!local.isHere(id)) {
      local.noteSought(id);
      return OptionalLong.empty();
    }
    try {
      return local.read(
          id,
          reader -> {
            reader.read(0, reader.size(), bytes -> rest(bytes.size(), bytesPerSecond, resting));
            return OptionalLong.of(reader.size());
          });
    } catch (TrivetException e) {
      // Damage was logged when the file was set aside.
      LOG.debug("failed to read extent {}", id, e);
      return OptionalLong.empty();
    }
  }

  /**
   * Verifies several extents at once, because each small file waits for the disk. The rate is that
   * of all together. Thread-safe.
   *
   * @param results gets the result of {@link #verify} for each, in order and on the calling thread
   */
  public void verifyAll(
      List<ExtentId> ids, long bytesPerSecond, BiConsumer<ExtentId, OptionalLong> results)
      throws InterruptedException {
    Lock resting = new ReentrantLock();
    try (ExecutorService readers =
        Executors.newFixedThreadPool(
            READERS, Thread.ofPlatform().name("scrub-reader").daemon().factory())) {
      try {
        List<Future<OptionalLong>> reads =
            ids.stream()
                .map(id -> readers.submit(() -> verify(id, bytesPerSecond, resting)))
                .toList();
        for (int i = 0; i < ids.size(); i++) {
          results.accept(ids.get(i), reads.get(i).get());
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("verifying an extent failed: " + e.getCause(), e);
      } finally {
        readers.shutdownNow();
      }
    }
  }

  /** Whether clients commit on this node, so that a scrub should leave them CPU time. */
  public boolean isServingCommits() {
    return local.priority().isServingCommits();
  }

  /** Sleeps between two reads, to limit the rate. */
  private void rest(int bytes, long bytesPerSecond, Lock resting) {
    readBytes.addAndGet(bytes);
    progress.note();
    local.priority().giveWay();
    try {
      if (owedNanos.addAndGet(TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond) >= MIN_REST_NANOS) {
        resting.lockInterruptibly();
        try {
          TimeUnit.NANOSECONDS.sleep(owedNanos.getAndSet(0));
        } finally {
          resting.unlock();
        }
      } else if (Thread.interrupted()) {
        throw new InterruptedException("the scrub was stopped");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }
}
