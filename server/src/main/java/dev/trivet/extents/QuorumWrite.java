package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentFrame;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.layout.Partition;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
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
 * <p>Invariant: at most {@link #MAX_WAITING} frames wait in a stream, and the streams share them.
 */
final class QuorumWrite {
  static final int MAX_WAITING = 16;

  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int PATIENCE_DIVISOR = 3;

  /**
   * A destination without progress for this long is dropped, even if the majority needs it. Other
   * nodes time out earlier by their calls' deadlines; this is for a hanging local disk.
   */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(35);

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final ReentrantLock lock = new ReentrantLock();

  /** The caller waits for this: a stream has ended, or its queue is half empty or empty. */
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
  static QuorumWrite start(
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

  /** Queues a frame for all streams. Blocks while too many are behind. */
  void offer(ExtentFrame frame) {
    lock.lock();
    try {
      awaitRoom();
      for (ReplicaStream replicaStream : all) {
        if (replicaStream.state == ReplicaStream.State.OPEN) {
          replicaStream.waiting.add(frame);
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
  int finish(ExtentEnd last) {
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
  void abandon() {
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
   * Waits for the stream's next frame. Returns null after the last one, or if the stream was
   * dropped.
   */
  @Nullable ExtentFrame take(ReplicaStream replicaStream) {
    lock.lock();
    try {
      touch(replicaStream, false);
      if (replicaStream.waiting.isEmpty() || replicaStream.waiting.size() == MAX_WAITING / 2) {
        progress.signalAll();
      }
      while (replicaStream.state == ReplicaStream.State.OPEN
          && replicaStream.waiting.isEmpty()
          && end == null) {
        long left = leftNanos.getAsLong();
        if (left < 0) {
          throw ErrorCode.UPLOAD_EXPIRED.exception();
        }
        await(work, left);
      }
      touch(replicaStream, true);
      return replicaStream.waiting.poll();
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
      long left = PATIENCE_NANOS + (now - beganNanos) / PATIENCE_DIVISOR - waitedNanos;
      if (left > 0) {
        await(progress, left);
        waitedNanos += System.nanoTime() - now;
      } else {
        dropWhere(
            replicaStream -> !hasRoom(replicaStream),
            "too slow: the others are " + MAX_WAITING + " frames on");
      }
    }
  }

  private static boolean hasRoom(ReplicaStream replicaStream) {
    return replicaStream.state == ReplicaStream.State.OPEN
        && replicaStream.waiting.size() < MAX_WAITING;
  }

  private static boolean isIdle(ReplicaStream replicaStream) {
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
