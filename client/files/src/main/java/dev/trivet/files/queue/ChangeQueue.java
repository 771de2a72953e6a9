package dev.trivet.files.queue;

import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.holders.HolderNetwork;
import dev.trivet.files.memory.Budget;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.files.threads.Threads;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The queue of uncommitted changes, and the callers that wait for it.
 *
 * <p>Entries are numbered from 1. They are sent when the oldest has waited for some linger times,
 * when they fill a command, or at once if a caller waits for a commit. While a {@link
 * JournalReplicator} serves the fsyncs, commands are only checkpoints, and are sent less often.
 *
 * <p>If the cluster has no space for an accepted entry, the queue <em>stalls</em>: it retries, and
 * meanwhile every wait fails with the cluster's error. Any other rejection of an accepted entry
 * fences the mount and fails the queue for good. Thread-safe; it calls nothing under its lock.
 */
public final class ChangeQueue implements AutoCloseable {
  /** Backpressure starts at this many entries, or this many bytes of small payloads. */
  private static final int MAX_ENTRIES = 1024;

  private static final long MAX_SMALL_BYTES = 4 << 20;

  /** The entries of all queues. One takes up to 2 KiB, with what it keeps in the cache. */
  private static final Budget ENTRIES = new Budget(Budget.heapPart(16, 32 << 20) / 2048, 32);

  /** A checkpoint is due when its first entry has this age, or after a pause of this length. */
  private static final long CHECKPOINT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Changes that hold little memory wait this many linger times, which leaves the commit 10 of the
   * promised 50 ms.
   */
  private static final int ORDINARY_LINGERS = 4;

  /** Changes of delegated inodes wait this many linger times. A recall sends them at once. */
  private static final int DELEGATED_LINGERS = 20;

  private record Waiter(long sequence, CompletableFuture<Void> future) {}

  private final long lingerNanos;
  private final @Nullable JournalReplicator replicator;
  private final ReentrantLock lock = LockOrder.newLock(LockRank.CHANGE_QUEUE);
  private final Condition hasWork = lock.newCondition();
  private final Condition hasRoom = lock.newCondition();

  /** All uncommitted entries; {@code unsent} is the suffix that the sender has not taken. */
  @GuardedBy("lock") private final Deque<QueuedChange> uncommitted = new ArrayDeque<>();

  @GuardedBy("lock") private final Deque<QueuedChange> unsent = new ArrayDeque<>();

  @GuardedBy("lock") private final Queue<Waiter> waiters =
      new PriorityQueue<>(Comparator.comparingLong(Waiter::sequence));

  @GuardedBy("lock") private final Budget.Share share = ENTRIES.share();

  @GuardedBy("lock") private long smallBytes;

  @GuardedBy("lock") private long unsentSmallBytes;

  /** The last entry that is sent after the linger time even while fsyncs are replicated. */
  @GuardedBy("lock") private long promptSequence;

  /** Set when the queue is started. */
  private volatile @Nullable CommandWindow window;

  private volatile long lastSequence;
  private volatile long committedSequence;

  /** Entries up to this one are sent without delay. */
  @GuardedBy("lock") private long urgentSequence;

  /** Why the queue is stalled or has failed. */
  @GuardedBy("lock") private @Nullable TrivetException error;

  @GuardedBy("lock") private boolean isClosed;

  private ChangeQueue(Duration linger, @Nullable HolderNetwork holders) {
    this.replicator = holders == null ? null : new JournalReplicator(holders, this::entriesAfter);
    this.lingerNanos = linger.toNanos();
  }

  /**
   * Starts an empty queue and its sender thread. It is replicated if there are holders.
   *
   * @param linger how long an entry waits for others to share its command
   */
  public static ChangeQueue startReplicated(
      CheckpointTarget target, Duration linger, @Nullable HolderNetwork holders) {
    ChangeQueue queue = new ChangeQueue(linger, holders);
    JournalReplicator replicator = queue.replicator;
    return queue.startSender(
        target,
        replicator == null
            ? null
            : new Checkpoints(target, replicator::isWanted, replicator::update));
  }

  private ChangeQueue startSender(CommitTarget target, @Nullable Checkpoints checkpoints) {
    ChangeSender sender = new ChangeSender(this, target, checkpoints);
    window = sender.window();
    Threads.start("volume-queue", sender);
    return this;
  }

  /**
   * Appends an accepted entry and returns its sequence number. Never blocks: call {@link
   * #awaitRoom} before accepting a change.
   *
   * @param payload the data of the first operation, if that is a write
   */
  public long append(
      List<Operation> operations, @Nullable Payload payload, QueuedChange.Listener listener) {
    lock.lock();
    try {
      return add(new QueuedChange(operations, payload, listener, null));
    } finally {
      lock.unlock();
    }
  }

  /** Appends a tentative entry. The future has its first result, or the cluster's rejection. */
  public CompletableFuture<OperationResult> propose(
      List<Operation> operations, @Nullable Payload payload, QueuedChange.Listener listener) {
    CompletableFuture<OperationResult> decision = new CompletableFuture<>();
    lock.lock();
    try {
      requireNoError();
      hurry(add(new QueuedChange(operations, payload, listener, decision)));
      return decision;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private long add(QueuedChange entry) {
    entry.sequence = lastSequence + 1;
    entry.appendedNanos = System.nanoTime();
    lastSequence = entry.sequence;
    if (!isClosed) {
      uncommitted.add(entry);
      unsent.add(entry);
      share.set(uncommitted.size());
      smallBytes += entry.smallBytes();
      unsentSmallBytes += entry.smallBytes();
      if (!entry.mayAwaitCheckpoint()) {
        promptSequence = entry.sequence;
      }
      if (unsent.size() == 1 || !entry.mayAwaitCheckpoint() || isWorthSending()) {
        hasWork.signal();
      }
    }
    return entry.sequence;
  }

  /**
   * Sends the entries for which callers wait from this thread, if that is possible without
   * blocking. Must be called without the cache's lock.
   */
  public void sendUrgent() {
    requireNonNull(window).sendUrgent();
  }

  public long lastSequence() {
    return lastSequence;
  }

  public long committedSequence() {
    return committedSequence;
  }

  /** Completes when all entries up to the given one are committed, and sends them at once. */
  public CompletableFuture<Void> whenCommitted(long sequence) {
    lock.lock();
    try {
      if (sequence <= committedSequence) {
        return CompletableFuture.completedFuture(null);
      }
      if (error != null) {
        return CompletableFuture.failedFuture(error);
      }
      Waiter waiter = new Waiter(sequence, new CompletableFuture<>());
      waiters.add(waiter);
      hurry(sequence);
      return waiter.future();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until the entries up to the given one would survive a crash. They may not be committed
   * yet.
   *
   * @return whether the replicator made them durable
   * @throws TrivetException as {@link #whenCommitted} fails
   */
  public boolean awaitDurable(long sequence) {
    if (sequence <= committedSequence) {
      return false;
    }
    boolean isReplicated = replicator != null && replicator.sync(sequence);
    if (!isReplicated) {
      Futures.join(whenCommitted(sequence));
    }
    return isReplicated;
  }

  /** Whether fsyncs are currently served without a commit. */
  public boolean isReplicating() {
    return replicator != null && replicator.isWorking();
  }

  /** The entries that directly follow one; none during a stall. */
  List<QueuedChange> entriesAfter(long sequence) {
    List<QueuedChange> found = new ArrayList<>();
    lock.lock();
    try {
      if (error == null && sequence >= committedSequence) {
        for (QueuedChange entry : uncommitted.reversed()) {
          if (entry.sequence <= sequence) {
            break;
          }
          found.add(entry);
        }
      }
      return found.reversed();
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private void hurry(long sequence) {
    urgentSequence = Math.max(urgentSequence, sequence);
    hasWork.signal();
  }

  /**
   * Blocks while the queue is full. Concurrent callers may each exceed the limit by one change.
   *
   * @throws TrivetException if the queue is stalled or has failed
   */
  public void awaitRoom() {
    lock.lock();
    try {
      requireNoError();
      while (isFull()) {
        // Another queue may have taken the room since the last entry was appended.
        hasWork.signal();
        hasRoom.awaitUninterruptibly();
        requireNoError();
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private boolean isFull() {
    return uncommitted.size() >= MAX_ENTRIES || smallBytes >= MAX_SMALL_BYTES || !share.hasRoom(1);
  }

  @GuardedBy("lock") private void requireNoError() {
    if (error != null) {
      throw error;
    }
  }

  /** Discards what is uncommitted and ends the sender. */
  @Override
  public void close() {
    fail(ErrorCode.SESSION_EXPIRED.exception("the volume was unmounted"), true);
  }

  // The methods below are for the sender.

  /**
   * Waits until a batch is due or a command is in flight. Returns false once the queue is closed.
   */
  boolean awaitWork() throws InterruptedException {
    lock.lock();
    try {
      while (!isClosed && !isDue() && uncommitted.size() == unsent.size()) {
        if (unsent.isEmpty()) {
          hasWork.await();
        } else {
          var _ = hasWork.awaitNanos(lingerLeftNanos());
        }
      }
      return !isClosed;
    } finally {
      lock.unlock();
    }
  }

  /** The next batch if a caller waits for it and it meets a condition, otherwise none. */
  List<QueuedChange> pollUrgent(Predicate<List<QueuedChange>> condition) {
    lock.lock();
    try {
      if (unsent.isEmpty()
          || unsent.getFirst().sequence > urgentSequence
          || !condition.test(Batches.first(unsent))) {
        return List.of();
      }
      hasWork.signal();
      return nextBatch();
    } finally {
      lock.unlock();
    }
  }

  /** The next batch if it is due, otherwise none. */
  List<QueuedChange> poll() {
    lock.lock();
    try {
      return isDue() ? nextBatch() : List.of();
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private List<QueuedChange> nextBatch() {
    List<QueuedChange> batch = Batches.removeFirst(unsent);
    unsentSmallBytes -= batch.stream().mapToLong(QueuedChange::smallBytes).sum();
    return batch;
  }

  @GuardedBy("lock") private boolean isDue() {
    return !unsent.isEmpty()
        && (unsent.getFirst().sequence <= urgentSequence
            || isWorthSending()
            || lingerLeftNanos() <= 0);
  }

  @GuardedBy("lock") private boolean isWorthSending() {
    return unsent.size() >= Batches.MAX_OPERATIONS
        || unsentSmallBytes >= Batches.MAX_SHARED_BYTES
        || isFull();
  }

  @GuardedBy("lock") private long lingerLeftNanos() {
    long now = System.nanoTime();
    long age = now - unsent.getFirst().appendedNanos;
    if (promptSequence >= unsent.getFirst().sequence) {
      return lingerNanos - age;
    }
    if (!isReplicating()) {
      int lingers = unsent.getFirst().isDelegated() ? DELEGATED_LINGERS : ORDINARY_LINGERS;
      return lingers * lingerNanos - age;
    }
    return Math.max(
        lingerNanos - age,
        Math.min(CHECKPOINT_NANOS - age, PAUSE_NANOS - (now - unsent.getLast().appendedNanos)));
  }

  /** Whether a caller waits for an uncommitted entry. */
  boolean isUrgent() {
    lock.lock();
    try {
      return urgentSequence > committedSequence || isClosed;
    } finally {
      lock.unlock();
    }
  }

  /** All entries up to the given one are committed, or were tentative and rejected. */
  void advanceTo(long sequence) {
    List<Waiter> released = new ArrayList<>();
    lock.lock();
    try {
      if (isClosed) {
        return;
      }
      checkState(
          committedSequence <= sequence && sequence <= lastSequence,
          "entry %s is committed out of order",
          sequence);
      while (!uncommitted.isEmpty() && uncommitted.getFirst().sequence <= sequence) {
        smallBytes -= uncommitted.removeFirst().smallBytes();
      }
      share.set(uncommitted.size());
      committedSequence = sequence;
      error = null;
      while (!waiters.isEmpty() && waiters.element().sequence() <= sequence) {
        released.add(waiters.remove());
      }
      hasRoom.signalAll();
    } finally {
      lock.unlock();
    }
    assert LockOrder.mayTake(LockRank.CACHE);
    released.forEach(waiter -> waiter.future().complete(null));
  }

  /** Fails all waiters and cancels all tentative entries; accepted ones stay unless it is final. */
  void fail(TrivetException cause, boolean isFinal) {
    List<CompletableFuture<?>> failed = new ArrayList<>();
    lock.lock();
    try {
      if (isClosed) {
        return;
      }
      error = cause;
      isClosed = isFinal;
      waiters.forEach(waiter -> failed.add(waiter.future()));
      waiters.clear();
      uncommitted.stream().map(e -> e.decision).filter(Objects::nonNull).forEach(failed::add);
      if (isFinal) {
        uncommitted.clear();
        unsent.clear();
        share.set(0);
      }
      hasRoom.signalAll();
      hasWork.signal();
    } finally {
      lock.unlock();
    }
    assert LockOrder.mayTake(LockRank.CACHE);
    failed.forEach(future -> future.completeExceptionally(cause));
    if (isFinal && replicator != null) {
      replicator.close();
    }
  }
}
