package dev.trivet.store;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import org.rocksdb.RocksDB;

/**
 * Adds up the deleted rows that the scans of one view or log entry step over. That takes several
 * native calls for each row, so it counts only if assertions are enabled. Thread-safe.
 */
final class TombstoneCounter {
  private static final boolean IS_ENABLED = TombstoneCounter.class.desiredAssertionStatus();

  private final RocksDB database;
  private final LongAccumulator highest;
  private final AtomicLong sum = new AtomicLong();

  /**
   * @param highest receives each sum
   */
  TombstoneCounter(RocksDB database, LongAccumulator highest) {
    this.database = database;
    this.highest = highest;
  }

  /** Call before an iterator's step. RocksDB counts for each thread, so do not block in between. */
  long beforeStep() {
    return IS_ENABLED ? database.getPerfContext().getInternalDeleteSkippedCount() : 0;
  }

  /** Call after the step, with the result of {@link #beforeStep}. */
  void afterStep(long before) {
    long skipped = beforeStep() - before;
    if (skipped > 0) {
      highest.accumulate(sum.addAndGet(skipped));
    }
  }

  void reset() {
    sum.set(0);
  }
}
