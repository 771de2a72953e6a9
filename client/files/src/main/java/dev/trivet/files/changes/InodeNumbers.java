package dev.trivet.files.changes;

import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.ReserveInodes;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Reserves inode numbers for the files that this mount creates by itself. They must reach the queue
 * in ascending order, so they are taken under the cache's lock. A new range is reserved only when
 * the last one is used up, because it replaces that one.
 */
public final class InodeNumbers {
  /** A reservation waits for the queue to drain; the rest of the last one is never used. */
  private static final int RESERVED_AT_ONCE = 8192;

  /** After a reservation was declined, the cluster chooses this many numbers. */
  private static final int DECLINED_NUMBERS = 64;

  private final Changes changes;
  private final Ownership ownership;
  private final ReentrantLock reserving = LockOrder.newLock(LockRank.INODE_NUMBERS);

  /** Guarded by the cache's lock. */
  private int declined;

  public InodeNumbers(Changes changes) {
    this.changes = changes;
    this.ownership = changes.ownership();
  }

  /**
   * Must be called inside a run of the cache, before its first change. Returns 0 if the creation
   * must be proposed.
   */
  public long take() {
    long number = ownership.takeNumber();
    if (number != 0) {
      return number;
    }
    if (declined > 0 && !ownership.ownsAll()) {
      declined--;
      return 0;
    }
    throw MetadataCache.retryAfter(this::reserve);
  }

  private void reserve() {
    reserving.lock();
    try {
      if (!ownership.hasNumber()) {
        changes.decide(this::proposeReservation);
      }
    } finally {
      reserving.unlock();
    }
  }

  private Decision proposeReservation() {
    ownership.awaitUnpaused(0);
    ReserveInodes.Builder reservation =
        ReserveInodes.newBuilder().setCount(RESERVED_AT_ONCE).setDelegate(!ownership.ownsAll());
    return changes.propose(
        List.of(changes.proposed(Operation.newBuilder().setReserveInodes(reservation))),
        null,
        (sequence, result) -> {
          if (result.getFirstInode() == 0) {
            declined = DECLINED_NUMBERS;
          } else {
            ownership.reserved(result.getFirstInode(), RESERVED_AT_ONCE);
          }
        });
  }
}
