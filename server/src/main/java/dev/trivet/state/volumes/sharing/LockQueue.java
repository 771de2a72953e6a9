package dev.trivet.state.volumes.sharing;

import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockWaiter;
import dev.trivet.proto.sharing.VolumeMounts;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The mounts that wait for a lock, oldest first, while a command is applied. Without an order, a
 * mount that is close to the leader could take a free lock before a distant one every time.
 *
 * <p>A request gives way only to a waiter that could have its lock now, and only for a short turn.
 * So the order causes no deadlock, and a waiter that has gone away costs one turn. A mount has one
 * place for each file. Changes take effect with {@link MountTable#save}.
 */
final class LockQueue {
  /** How long a waiter has to ask again, once a lock in its way has ended. */
  static final long TURN_MILLIS = 2000;

  /** The row of the mounts is written with every change. Beyond this, the oldest are forgotten. */
  private static final int MAX_WAITERS = 128;

  private final VolumeMounts.Builder row;
  private final long nowMillis;

  LockQueue(MountTable mounts) {
    this.row = mounts.row();
    this.nowMillis = mounts.timeMillis();
  }

  /** Adds a waiter. One that is there already keeps its place, and waits for its next turn. */
  void enter(long sessionId, long inode, LockRange range) {
    LockWaiter entered =
        LockWaiter.newBuilder().setSessionId(sessionId).setInode(inode).setRange(range).build();
    for (int i = 0; i < row.getLockWaitersCount(); i++) {
      if (is(row.getLockWaiters(i), sessionId, inode)) {
        row.setLockWaiters(i, entered);
        return;
      }
    }
    row.addLockWaiters(entered);
    if (row.getLockWaitersCount() > MAX_WAITERS) {
      row.removeLockWaiters(0);
    }
  }

  void leave(long sessionId, long inode) {
    removeIf(waiter -> is(waiter, sessionId, inode));
  }

  void leaveAll(long sessionId) {
    removeIf(waiter -> waiter.getSessionId() == sessionId);
  }

  boolean hasOtherWaiter(long sessionId, long inode) {
    return row.getLockWaitersList().stream()
        .anyMatch(waiter -> waiter.getInode() == inode && waiter.getSessionId() != sessionId);
  }

  /** A lock of a file has ended, so its waiters are about to ask again. */
  void startTurns(long inode) {
    for (int i = 0; i < row.getLockWaitersCount(); i++) {
      LockWaiter waiter = row.getLockWaiters(i);
      if (waiter.getInode() == inode && waiter.getTurnEndMillis() == 0) {
        row.setLockWaiters(i, waiter.toBuilder().setTurnEndMillis(nowMillis + TURN_MILLIS));
      }
    }
  }

  /**
   * The earliest waiter that goes before a mount; null if none does. Removes those that have missed
   * their turn.
   *
   * @param competes whether a waiter could have its lock now, and that would keep the mount out
   */
  @Nullable LockWaiter before(long sessionId, long inode, Predicate<LockWaiter> competes) {
    removeIf(waiter ->
        waiter.getTurnEndMillis() != 0
            && waiter.getTurnEndMillis() <= nowMillis
            && waiter.getSessionId() != sessionId);
    LockWaiter first =
        row.getLockWaitersList().stream()
            .takeWhile(waiter -> !is(waiter, sessionId, inode))
            .filter(waiter -> waiter.getInode() == inode && competes.test(waiter))
            .findFirst()
            .orElse(null);
    if (first != null) {
      // The lock may have ended with its holder's session.
      startTurns(inode);
    }
    return first;
  }

  private void removeIf(Predicate<LockWaiter> condition) {
    List<LockWaiter> kept = row.getLockWaitersList().stream().filter(condition.negate()).toList();
    if (kept.size() < row.getLockWaitersCount()) {
      row.clearLockWaiters().addAllLockWaiters(kept);
    }
  }

  private static boolean is(LockWaiter waiter, long sessionId, long inode) {
    return waiter.getSessionId() == sessionId && waiter.getInode() == inode;
  }
}
