package dev.trivet.filelocks;

import com.google.protobuf.UnknownFieldSet;
import dev.trivet.posix.LockRanges;
import dev.trivet.proto.sharing.LockRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The locks of one file, and the mounts that wait for it, oldest first. Not thread-safe.
 *
 * <p>A request gives way only to a waiter that could have its lock now. So the order causes no
 * deadlock, and a waiter that has gone away delays the others only until its place expires.
 */
final class LockedFile {
  /** A waiting mount repeats its request every second. */
  static final Duration PLACE = Duration.ofSeconds(3);

  private static final int MAX_WAITERS = 512;

  private static final class Waiter {
    final long sessionId;
    final LockRange range;
    long expiresNanos;
    CompletableFuture<Boolean> turn = new CompletableFuture<>();

    Waiter(long sessionId, LockRange range) {
      this.sessionId = sessionId;
      this.range = range;
    }
  }

  private final LockMemory memory;

  /** By session. */
  private final Map<Long, List<LockRange>> held = new LinkedHashMap<>(2);

  private final List<Waiter> waiters = new ArrayList<>(0);

  LockedFile(LockMemory memory) {
    this.memory = memory;
  }

  boolean isUnused() {
    return held.isEmpty() && waiters.isEmpty();
  }

  /** The other sessions that hold a range in the way of these, each with its first such range. */
  SequencedMap<Long, LockRange> conflicts(long sessionId, List<LockRange> wanted) {
    SequencedMap<Long, LockRange> found = new LinkedHashMap<>(0);
    held.forEach((holder, ranges) -> {
      LockRange conflict = holder == sessionId ? null : LockRanges.firstConflict(ranges, wanted);
      if (conflict != null) {
        found.put(holder, conflict);
      }
    });
    return found;
  }

  /** Returns false, and changes nothing, if the memory is used up. */
  boolean replace(long sessionId, List<LockRange> ranges, boolean isHeld) {
    long bytes =
        LockMemory.cost(ranges.size())
            - LockMemory.cost(held.getOrDefault(sessionId, List.of()).size());
    if (!memory.hasRoom(bytes, isHeld)) {
      return false;
    }
    memory.add(bytes);
    if (ranges.isEmpty()) {
      held.remove(sessionId);
    } else {
      held.put(sessionId, ranges.stream().map(LockedFile::withoutUnknownFields).toList());
    }
    return true;
  }

  /** Those could have any size. */
  private static LockRange withoutUnknownFields(LockRange range) {
    return range.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build();
  }

  /** The range of an earlier waiter to which a request must give way; null if there is none. */
  @Nullable LockRange earlierThan(long sessionId, LockRange wanted) {
    for (Waiter waiter : waiters) {
      if (waiter.sessionId == sessionId && waiter.range.equals(wanted)) {
        return null;
      }
      if (waiter.sessionId != sessionId
          && LockRanges.conflict(waiter.range, wanted)
          && isFree(waiter)) {
        return waiter.range;
      }
    }
    return null;
  }

  private boolean isFree(Waiter waiter) {
    return conflicts(waiter.sessionId, List.of(waiter.range)).isEmpty();
  }

  /** Adds a waiter, or extends its place. Returns false if there is no room for it. */
  boolean enqueue(long sessionId, LockRange range, long nowNanos) {
    Waiter waiter = find(sessionId, range);
    if (waiter != null) {
      waiter.turn.complete(false);
      waiter.turn = new CompletableFuture<>();
    } else if (waiters.size() < MAX_WAITERS && memory.hasRoom(LockMemory.cost(1), false)) {
      waiter = new Waiter(sessionId, withoutUnknownFields(range));
      waiters.add(waiter);
      memory.add(LockMemory.cost(1));
    } else {
      return false;
    }
    waiter.expiresNanos = nowNanos + PLACE.toNanos();
    return true;
  }

  /** Completes with true when a waiter can have its lock, and with false if it has no place. */
  CompletableFuture<Boolean> turn(long sessionId, LockRange range) {
    Waiter waiter = find(sessionId, range);
    return waiter == null ? CompletableFuture.completedFuture(false) : waiter.turn;
  }

  private @Nullable Waiter find(long sessionId, LockRange range) {
    for (Waiter waiter : waiters) {
      if (waiter.sessionId == sessionId && waiter.range.equals(range)) {
        return waiter;
      }
    }
    return null;
  }

  void dequeue(long sessionId, LockRange range) {
    removeWaiters(waiter -> waiter.sessionId == sessionId && waiter.range.equals(range));
  }

  void dequeueAll(long sessionId) {
    removeWaiters(waiter -> waiter.sessionId == sessionId);
  }

  void expire(long nowNanos) {
    removeWaiters(waiter -> waiter.expiresNanos - nowNanos <= 0);
  }

  /** Drops the locks and places of some sessions. */
  void drop(LongPredicate sessions) {
    removeWaiters(waiter -> sessions.test(waiter.sessionId));
    for (long holder : List.copyOf(held.keySet())) {
      if (sessions.test(holder)) {
        var _ = replace(holder, List.of(), /* isHeld= */ true);
      }
    }
  }

  private void removeWaiters(Predicate<Waiter> condition) {
    for (Iterator<Waiter> all = waiters.iterator(); all.hasNext(); ) {
      Waiter waiter = all.next();
      if (condition.test(waiter)) {
        all.remove();
        memory.add(-LockMemory.cost(1));
        waiter.turn.complete(false);
      }
    }
  }

  /** Tells the waiters whose request would now be granted. */
  void startTurns() {
    for (Waiter waiter : waiters) {
      if (!waiter.turn.isDone()
          && isFree(waiter)
          && earlierThan(waiter.sessionId, waiter.range) == null) {
        waiter.turn.complete(true);
      }
    }
  }
}
