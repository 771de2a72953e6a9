package dev.trivet.mount;

import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.ReserveInodes;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The inode numbers that this mount has reserved. They must reach the journal in ascending order,
 * so they are taken under the cache's lock. A new range is reserved only when the last one is used
 * up, because it replaces that one.
 */
final class InodeNumbers {
  /** A reservation waits for the journal to drain; the rest of the last one is never used. */
  private static final int RESERVED_AT_ONCE = 8192;

  private final MetadataCache cache;
  private final Changes changes;
  private final ReentrantLock reserving = new ReentrantLock();
  private long next;
  private long end;

  InodeNumbers(MetadataCache cache, Changes changes) {
    this.cache = cache;
    this.changes = changes;
  }

  /** Must be called under the cache's lock. Returns 0 if {@link #reserve} is needed. */
  long take() {
    return next == end ? 0 : next++;
  }

  /** Blocks; must be called without the cache's lock. */
  void reserve() {
    reserving.lock();
    try {
      if (cache.run(() -> next == end)) {
        changes.propose(
            Operation.newBuilder()
                .setReserveInodes(ReserveInodes.newBuilder().setCount(RESERVED_AT_ONCE)),
            null,
            (_, result) -> {
              next = result.getFirstInode();
              end = next + RESERVED_AT_ONCE;
            });
      }
    } finally {
      reserving.unlock();
    }
  }
}
