package dev.trivet.watch;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Change.KeysChanged;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Fans the events of applied revisions out to watchers.
 *
 * <p>A watcher is <em>synced</em> while it has everything that the dispatcher has seen, and then
 * gets new revisions in batches from the feed. Otherwise it is <em>unsynced</em>, and its events
 * are read from the {@link EventSource}, one batch per round, until it has caught up. A sink that
 * is not ready, or a change that did not fit into the feed, makes a watcher unsynced. Nothing is
 * buffered for it, so slow watchers use no extra memory. Each watcher tracks the next revision that
 * it needs, so a revision may come from the feed, the source or both.
 *
 * <p>Watchers that lag only slightly are served from the {@link RevisionCache} revisions.
 *
 * <p>Owns the dispatcher thread, which {@link #start} starts and {@link #close} stops. {@link
 * #onApplied} never blocks.
 */
public final class WatchHub implements AppliedListener, AutoCloseable {
  /** Watches beyond this number are rejected. */
  public static final int MAX_WATCHES = 100_000;

  /** Watches whose keys would take more together are rejected too. */
  static final int MAX_KEY_BYTES = 32 << 20;

  /** The first revision that can have events: a fresh store is at 1. */
  private static final long FIRST_REVISION = 2;

  private static final int FEED_EVENTS = 16_384;
  static final int BATCH_EVENTS = 1_000;

  /**
   * After a batch is delivered, the next changes are batched for this long per affected watcher. A
   * message costs the watcher and this node about the same whatever it holds. Passing one to a
   * watcher takes a tenth of this time.
   */
  private static final long GATHER_NANOS_EACH = 15_000;

  private static final long GATHER_NANOS_MAX = 20_000_000;

  private final EventSource source;
  private final LongSupplier nanos;
  private final Feed feed;
  private final ConcurrentLinkedQueue<Watch> arriving = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Watch> leaving = new ConcurrentLinkedQueue<>();
  private final MountSignals mountSignals = new MountSignals();
  private final AtomicInteger count = new AtomicInteger();
  private final AtomicLong keyBytes = new AtomicLong();
  private final AtomicBoolean isAwake = new AtomicBoolean();
  private final Thread dispatcher = Thread.ofPlatform().name("watch").unstarted(this::run);
  private volatile boolean isClosed;
  private volatile boolean isRestored;

  // Confined to the dispatcher.
  private final SyncedWatches synced = new SyncedWatches();
  private final UnsyncedWatches unsynced;
  private final Deliveries deliveries = new Deliveries();
  private final RevisionCache recent = new RevisionCache();

  /** The feed is not polled before this time. */
  private long pausedUntil;

  /** Whether the last round skipped the feed, which may therefore hold changes. */
  private volatile boolean isGathering;

  /** Synced watchers have everything up to this revision. Written by the dispatcher. */
  private volatile long seen;

  public WatchHub(EventSource source) {
    this(source, FEED_EVENTS, System::nanoTime);
  }

  /**
   * @param nanos a clock like {@link System#nanoTime}
   */
  WatchHub(EventSource source, int feedEvents, LongSupplier nanos) {
    this.source = source;
    this.feed = new Feed(feedEvents);
    this.unsynced = new UnsyncedWatches(source, recent, deliveries);
    this.nanos = nanos;
    this.pausedUntil = nanos.getAsLong();
  }

  /**
   * Starts the dispatcher.
   *
   * @param onFatal called if the dispatcher fails, after which no watcher would receive events
   */
  public void start(Consumer<Throwable> onFatal) {
    begin();
    dispatcher.setUncaughtExceptionHandler((_, failure) -> onFatal.accept(failure));
    dispatcher.start();
  }

  /** Initializes the state for {@link #round}. */
  void begin() {
    seen = source.currentRevision();
  }

  /**
   * Adds a watcher.
   *
   * @param startRevision the first revision that is wanted, may be a future one; 0 for the one
   *     after the current
   * @throws TrivetException TOO_MANY_REQUESTS above {@link #MAX_WATCHES} or {@link #MAX_KEY_BYTES};
   *     RESTORING
   */
  public Watch watch(Interest interest, long startRevision, WatchSink sink) {
    if (startRevision < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "start revision " + startRevision + "; it must be at least 0");
    }
    long current = source.currentRevision();
    if (current == 0) {
      throw ErrorCode.RESTORING.exception();
    }
    long allKeyBytes = keyBytes.addAndGet(interest.keyBytes());
    if (count.incrementAndGet() > MAX_WATCHES || allKeyBytes > MAX_KEY_BYTES) {
      keyBytes.addAndGet(-interest.keyBytes());
      count.decrementAndGet();
      throw ErrorCode.TOO_MANY_REQUESTS.exception();
    }
    boolean isLate = startRevision != 0 && startRevision < source.compactedRevision();
    Watch watch = new Watch(this, interest, startRevision, isLate, sink);
    arriving.add(watch);
    wake();
    return watch;
  }

  /** The first revision of a watch that was requested with this start. */
  long first(long startRevision) {
    return startRevision == 0
        ? source.currentRevision() + 1
        : Math.max(FIRST_REVISION, startRevision);
  }

  /** The current number of watchers. */
  public int watchCount() {
    return count.get();
  }

  @Override
  public boolean isAwaited() {
    return count.get() > 0 || mountSignals.isAwaited();
  }

  /** For the mounts of shared volumes, which follow changes too. */
  public MountSignals mountSignals() {
    return mountSignals;
  }

  @Override
  public void onApplied(Applied applied) {
    boolean isWatched = count.get() > 0;
    for (Change change : applied.changes()) {
      if (change instanceof KeysChanged keys) {
        if (isWatched) {
          feed.offer(keys);
        } else {
          feed.skip(keys.revision());
        }
      } else if (change instanceof Change.ManyKeysChanged many) {
        feed.skip(many.revision());
      } else if (change instanceof Change.Restored restored) {
        feed.skip(restored.revision());
      } else if (change instanceof Change.MountsChanged mounts) {
        mountSignals.changed(mounts.volume());
      }
    }
    // Check again: a watcher added meanwhile waits for a revision that was skipped above. One that
    // is added later increments the count first and then wakes the dispatcher.
    if (isWatched || count.get() > 0) {
      isAwake.set(true);
      // While batching, the dispatcher wakes up by itself, and would skip the feed if woken
      // earlier.
      if (!isGathering) {
        LockSupport.unpark(dispatcher);
      }
    }
  }

  @Override
  public void onRestored() {
    isRestored = true;
    wake();
  }

  /** Stops the dispatcher. No sink is called afterwards. */
  @Override
  public void close() {
    isClosed = true;
    wake();
    boolean isInterrupted = false;
    while (dispatcher.isAlive()) {
      try {
        dispatcher.join();
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  long seen() {
    return seen;
  }

  /** Removes a watch that has ended. Called once per watch. */
  void leave(Watch watch) {
    leaving.add(watch);
    wake();
  }

  void wake() {
    isAwake.set(true);
    LockSupport.unpark(dispatcher);
  }

  private void run() {
    while (!isClosed) {
      boolean hasMore = round();
      while (!hasMore && !isAwake()) {
        if (isGathering) {
          LockSupport.parkNanos(this, pausedUntil - nanos.getAsLong());
          hasMore = pausedUntil - nanos.getAsLong() <= 0;
        } else {
          LockSupport.park(this);
        }
      }
    }
  }

  /** Runs one iteration of the dispatcher. Returns true if there is more to do. */
  boolean round() {
    isAwake.set(false);
    admit();
    dismiss();
    boolean hasMore = follow();
    hasMore |= unsynced.catchUp(seen, this::synchronize);
    return hasMore;
  }

  /** Whether there is new work for the next round. */
  boolean isAwake() {
    return isAwake.get();
  }

  private void admit() {
    for (Watch watch = arriving.poll(); watch != null; watch = arriving.poll()) {
      if (watch.isOver()) {
        continue;
      }
      if (watch.isLate()) {
        // The feed may still hold the requested revision, but only by chance.
        unsynced.endCompacted(watch);
      } else if (watch.next() > seen) {
        synchronize(watch);
      } else {
        unsynced.add(watch);
      }
    }
  }

  private void dismiss() {
    boolean isAny = false;
    for (Watch watch = leaving.poll(); watch != null; watch = leaving.poll()) {
      synced.remove(watch);
      keyBytes.addAndGet(-watch.keyBytes());
      count.decrementAndGet();
      isAny = true;
    }
    if (isAny) {
      unsynced.removeEnded();
    }
  }

  /** Delivers one batch from the feed to the synced watchers. Returns true if there may be more. */
  private boolean follow() {
    isGathering = pausedUntil - nanos.getAsLong() > 0;
    if (isGathering) {
      return false;
    }
    // Read before polling, so that the changes offered earlier are already in the feed.
    long lost = feed.lostRevision();
    if (isRestored) {
      isRestored = false;
      skip(source.currentRevision());
    }
    List<KeysChanged> revisions = feed.poll(BATCH_EVENTS);
    if (revisions.isEmpty()) {
      skip(lost);
      return false;
    }
    Batch batch = new Batch(revisions);
    skip(batch.first() - 1);
    recent.add(batch);
    Set<Watch> concerned = synced.concernedBy(batch);
    for (Watch watch : concerned) {
      deliveries.deliver(watch, batch);
      if (watch.next() <= batch.last()) {
        fallBehind(watch);
      }
    }
    deliveries.flush();
    seen = Math.max(seen, batch.last());
    pausedUntil =
        nanos.getAsLong() + Math.min(GATHER_NANOS_MAX, GATHER_NANOS_EACH * concerned.size());
    return true;
  }

  /**
   * Advances {@code seen} without events. Watchers that need a skipped revision become unsynced.
   */
  private void skip(long revision) {
    if (revision > seen) {
      recent.clear();
      for (Watch watch : synced.all()) {
        if (watch.next() <= revision) {
          fallBehind(watch);
        }
      }
      seen = revision;
    }
  }

  private void synchronize(Watch watch) {
    watch.markSynced();
    synced.add(watch);
  }

  private void fallBehind(Watch watch) {
    synced.remove(watch);
    watch.markUnsynced(seen);
    unsynced.add(watch);
  }
}
