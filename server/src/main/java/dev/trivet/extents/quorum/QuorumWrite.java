package dev.trivet.extents.quorum;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.Chunk;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.layout.Partition;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes one upload to all destinations, and succeeds once a majority of the voters has it. A
 * learner that is down or full therefore blocks nothing. With a layout, the partition's holders
 * count instead of the voters, and during a move its next holders must have a majority too.
 *
 * <p>Every open stream gets every frame. The caller waits while a stream has no room. It lets a
 * slow minority keep the majority idle for half a second plus a third of the upload's time so far,
 * and then drops it, so a slow node slows an upload by at most half. Dropping it at once would cost
 * more, because it must fetch the entire extent later.
 *
 * <p>Invariant: a stream takes no further chunk while {@link #MAX_WAITING_BYTES} wait in it, and
 * the streams share their chunks.
 */
public final class QuorumWrite {
  static final int MAX_WAITING_BYTES = 4 << 20;

  private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int TIMEOUT_DIVISOR = 3;

  /**
   * A destination without progress for this long is dropped, even if the majority needs it. Other
   * nodes time out earlier by their calls' deadlines; this is for a hanging local disk.
   */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(35);

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final ReentrantLock lock = new ReentrantLock();

  /** The caller waits for this: a stream has ended, or has written a chunk. */
  private final Condition progress = lock.newCondition();

  /** Idle streams wait for this: a frame, the end, or a drop. */
  private final Condition work = lock.newCondition();

  private final List<ReplicaStream> all;
  private final int majority;
  private final @Nullable Partition partition;
  private final Semaphore stragglers;
  private final long beganNanos = System.nanoTime();
  private final LongSupplier leftNanos;
  private final Runnable onForgotten;
  private int ended;
  private long waitedNanos;
  private @Nullable ExtentEnd end;

  /**
   * Starts the streams.
   *
   * @param partition null without a layout
   * @param leftNanos the upload's remaining time; it is abandoned below 0
   * @param stragglers one permit for each stream that continues after the upload has finished
   * @param onForgotten called once, by the last stream's thread, if all have ended before {@link
   *     #finish} was called
   */
  public static QuorumWrite start(
      List<? extends Destination> destinations,
      @Nullable Partition partition,
      ExtentHeader header,
      LongSupplier leftNanos,
      Semaphore stragglers,
      Runnable onForgotten) {
    QuorumWrite quorumWrite =
        new QuorumWrite(destinations, partition, leftNanos, stragglers, onForgotten);
    quorumWrite.all.forEach(replicaStream -> replicaStream.start(header));
    return quorumWrite;
  }

  private QuorumWrite(
      List<? extends Destination> destinations,
      @Nullable Partition partition,
      LongSupplier leftNanos,
      Semaphore stragglers,
      Runnable onForgotten) {
    this.partition = partition;
    this.onForgotten = onForgotten;
    this.leftNanos = leftNanos;
    this.stragglers = stragglers;
    this.all =
        destinations.stream().map(each -> new ReplicaStream(this, each, beganNanos)).toList();
    this.majority = voters(_ -> true) / 2 + 1;
  }

  /**
   * Waits for a free buffer, but only while a majority has chunks to write in the meantime.
   *
   * @param attempt tries to get the buffer, without blocking
   * @return whether an attempt succeeded
   */
  public boolean awaitBuffer(BooleanSupplier attempt) {
    lock.lock();
    try {
      while (!attempt.getAsBoolean()) {
        requireMajority();
        if (isQuorum(QuorumWrite::hasEmptyQueue)) {
          return false;
        }
        await(progress, LOOK_NANOS);
        dropStalled();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Queues a chunk for all streams, which retain it. It must be pooled or on the heap. Blocks while
   * too many are behind.
   */
  public void offer(Chunk chunk) {
    lock.lock();
    try {
      awaitRoom();
      for (ReplicaStream replicaStream : all) {
        if (replicaStream.state == ReplicaStream.State.OPEN) {
          chunk.retain();
          replicaStream.waiting.add(chunk);
        }
      }
      work.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Ends the extent and returns when a majority has stored it.
   *
   * @return the number of dropped destinations
   */
  public int finish(ExtentEnd last) {
    lock.lock();
    try {
      end = last;
      work.signalAll();
      while (!isQuorum(replicaStream -> replicaStream.state == ReplicaStream.State.STORED)) {
        requireMajority();
        await(progress, LOOK_NANOS);
        dropStalled();
      }
      for (ReplicaStream replicaStream : all) {
        if (replicaStream.state == ReplicaStream.State.OPEN) {
          replicaStream.isStraggler = stragglers.tryAcquire();
          if (!replicaStream.isStraggler) {
            drop(replicaStream, ErrorCode.TOO_MANY_REQUESTS.exception());
          }
        }
      }
      return count(replicaStream -> replicaStream.state == ReplicaStream.State.DROPPED);
    } finally {
      lock.unlock();
    }
  }

  /** Drops the streams that have not stored the extent. */
  public void abandon() {
    lock.lock();
    try {
      for (ReplicaStream replicaStream : all) {
        if (replicaStream.state == ReplicaStream.State.OPEN) {
          drop(replicaStream, ErrorCode.STOPPING.exception());
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the stream's next chunk, which the caller must release. Returns null after the last
   * one, or if the stream was dropped.
   */
  @Nullable Chunk take(ReplicaStream replicaStream) {
    lock.lock();
    try {
      touch(replicaStream, false);
      progress.signalAll();
      while (replicaStream.state == ReplicaStream.State.OPEN
          && replicaStream.waiting.isEmpty()
          && end == null) {
        long left = leftNanos.getAsLong();
        if (left < 0) {
          throw ErrorCode.UPLOAD_EXPIRED.exception();
        }
        await(work, left);
      }
      // The caller may have begun to wait for an empty queue since the signal above.
      progress.signalAll();
      touch(replicaStream, true);
      return replicaStream.waiting.poll();
    } finally {
      lock.unlock();
    }
  }

  /** Whether the stream would have to wait for the caller. */
  boolean isCaughtUp(ReplicaStream replicaStream) {
    lock.lock();
    try {
      return hasEmptyQueue(replicaStream) && end == null;
    } finally {
      lock.unlock();
    }
  }

  /** Returns null if the stream was dropped. */
  @Nullable ExtentEnd end(ReplicaStream replicaStream) {
    lock.lock();
    try {
      return replicaStream.state == ReplicaStream.State.OPEN ? end : null;
    } finally {
      lock.unlock();
    }
  }

  void stored(ReplicaStream replicaStream) {
    lock.lock();
    try {
      replicaStream.state = ReplicaStream.State.STORED;
      progress.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void failed(ReplicaStream replicaStream, TrivetException failure) {
    lock.lock();
    try {
      if (replicaStream.state == ReplicaStream.State.OPEN) {
        drop(replicaStream, failure);
      }
    } finally {
      lock.unlock();
    }
  }

  void ended(ReplicaStream replicaStream) {
    lock.lock();
    try {
      if (replicaStream.isStraggler) {
        replicaStream.isStraggler = false;
        stragglers.release();
      }
      ended++;
      if (ended == all.size() && end == null) {
        onForgotten.run();
      }
    } finally {
      lock.unlock();
    }
  }

  private void awaitRoom() {
    while (true) {
      requireMajority();
      if (count(QuorumWrite::hasRoom)
          == count(replicaStream -> replicaStream.state == ReplicaStream.State.OPEN)) {
        return;
      }
      if (!isQuorum(QuorumWrite::isIdle)) {
        await(progress, LOOK_NANOS);
        dropStalled();
        continue;
      }
      long now = System.nanoTime();
      long left = TIMEOUT_NANOS + (now - beganNanos) / TIMEOUT_DIVISOR - waitedNanos;
      if (left > 0) {
        await(progress, left);
        waitedNanos += System.nanoTime() - now;
      } else {
        dropWhere(
            replicaStream -> !hasRoom(replicaStream),
            "too slow: the others are " + (MAX_WAITING_BYTES >> 20) + " MiB ahead");
      }
    }
  }

  private static boolean hasRoom(ReplicaStream replicaStream) {
    return replicaStream.state == ReplicaStream.State.OPEN
        && replicaStream.waitingBytes() < MAX_WAITING_BYTES;
  }

  private static boolean isIdle(ReplicaStream replicaStream) {
    return hasEmptyQueue(replicaStream) && !replicaStream.isWorking;
  }

  private static boolean hasEmptyQueue(ReplicaStream replicaStream) {
    return replicaStream.state == ReplicaStream.State.OPEN && replicaStream.waiting.isEmpty();
  }

  private void dropStalled() {
    long now = System.nanoTime();
    dropWhere(
        replicaStream -> replicaStream.isWorking && now - replicaStream.movedNanos > STALL_NANOS,
        "nothing moved for " + TimeUnit.NANOSECONDS.toSeconds(STALL_NANOS) + " s");
  }

  private void dropWhere(Predicate<ReplicaStream> isMeant, String why) {
    for (ReplicaStream replicaStream : all) {
      if (replicaStream.state == ReplicaStream.State.OPEN && isMeant.test(replicaStream)) {
        drop(replicaStream, ErrorCode.DEADLINE_EXCEEDED.exception(why));
      }
    }
  }

  private void drop(ReplicaStream replicaStream, TrivetException failure) {
    replicaStream.state = ReplicaStream.State.DROPPED;
    replicaStream.failure = failure;
    replicaStream.waiting.forEach(Chunk::release);
    replicaStream.waiting.clear();
    replicaStream.destination.cancel();
    work.signalAll();
    progress.signalAll();
  }

  private static void touch(ReplicaStream replicaStream, boolean isWorking) {
    replicaStream.isWorking = isWorking;
    replicaStream.movedNanos = System.nanoTime();
  }

  private void requireMajority() {
    if (isQuorum(replicaStream -> replicaStream.state != ReplicaStream.State.DROPPED)) {
      return;
    }
    if (leftNanos.getAsLong() < 0) {
      // No node is at fault, and a retry would take just as long.
      throw ErrorCode.UPLOAD_EXPIRED.exception();
    }
    Stream<String> failed =
        all.stream()
            .filter(replicaStream -> replicaStream.failure != null)
            .map(replicaStream -> replicaStream.destination.name() + ": " + reason(replicaStream));
    String failures =
        Stream.concat(
                failed, holdersExcept(_ -> true).stream().map(name -> name + ": not a member"))
            .collect(Collectors.joining("; "));
    TrivetException failure =
        ErrorCode.NO_QUORUM_FOR_DATA.exception(
            "the bytes need " + describeQuorum() + ", and these nodes fail: " + failures);
    // NO_SPACE only if the other nodes' return would not help, because clients do not retry it.
    boolean hasRoom =
        partition == null
            ? isQuorum(replicaStream -> !isFull(replicaStream))
            : partition.isQuorum(holdersExcept(QuorumWrite::isFull));
    throw !hasRoom ? ErrorCode.NO_SPACE.exception(ErrorCode.NO_SPACE.text(), failure) : failure;
  }

  private boolean isQuorum(Predicate<ReplicaStream> isMeant) {
    return partition == null ? voters(isMeant) >= majority : partition.isQuorum(names(isMeant));
  }

  private String describeQuorum() {
    if (partition == null) {
      return majority + " of " + voters(_ -> true) + " voters";
    }
    return "2 of "
        + partition.holders()
        + (partition.isMoving() ? " and 2 of " + partition.nextHolders() : "");
  }

  /**
   * Includes the holders that have no stream because they are not members. Empty without a layout.
   */
  private List<String> holdersExcept(Predicate<ReplicaStream> isExcluded) {
    List<String> excluded = names(isExcluded);
    return partition == null
        ? List.of()
        : partition.destinations().stream().filter(name -> !excluded.contains(name)).toList();
  }

  private List<String> names(Predicate<ReplicaStream> isMeant) {
    return all.stream()
        .filter(isMeant)
        .map(replicaStream -> replicaStream.destination.name())
        .toList();
  }

  private static boolean isFull(ReplicaStream replicaStream) {
    return replicaStream.failure != null && replicaStream.failure.code() == ErrorCode.NO_SPACE;
  }

  private static String reason(ReplicaStream replicaStream) {
    return replicaStream.failure == null ? "" : String.valueOf(replicaStream.failure.getMessage());
  }

  private int voters(Predicate<ReplicaStream> isMeant) {
    return count(
        replicaStream -> replicaStream.destination.isVoter() && isMeant.test(replicaStream));
  }

  private int count(Predicate<ReplicaStream> isMeant) {
    return Math.toIntExact(all.stream().filter(isMeant).count());
  }

  @SuppressWarnings("WaitNotInLoop") // All callers check their condition again.
  private static void await(Condition condition, long nanos) {
    try {
      var _ = condition.awaitNanos(nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }
}
