package dev.trivet.store;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The number of rows in {@link Table#MISSING}, by the first byte of their keys. The apply thread
 * and the table's owner both write it, so a write holds a lock from its first lookup to its commit.
 *
 * <p>Thread-safe. Reading a count never waits.
 */
final class MissingCounts {
  private static final int PREFIXES = 256;

  private final AtomicLongArray counts = new AtomicLongArray(PREFIXES);
  private final ReentrantLock writing = new ReentrantLock();

  /** Counts the rows of tables that nothing writes yet. */
  void load(Rows rows) {
    long[] found = new long[PREFIXES];
    try (Cursor cursor = rows.scan(Table.MISSING, new byte[0], null)) {
      while (cursor.next()) {
        found[prefix(cursor.key())]++;
      }
    }
    for (int prefix = 0; prefix < PREFIXES; prefix++) {
      counts.set(prefix, found[prefix]);
    }
  }

  long of(int prefix) {
    return counts.get(prefix);
  }

  /** Begins a write that names each key at most once. */
  Update begin(Rows newest) {
    return new Update(newest);
  }

  private static int prefix(byte[] key) {
    return key.length == 0 ? 0 : Byte.toUnsignedInt(key[0]);
  }

  /** The changes of one write. Confined to its thread. */
  final class Update implements AutoCloseable {
    private final Rows newest;

    /** Null until the write touches the table; the lock is held from then on. */
    private @Nullable Map<Integer, Integer> changes;

    private Update(Rows newest) {
      this.newest = newest;
    }

    /** Records a row that is about to be put or deleted. */
    void note(Table table, byte[] key, boolean isPut) {
      if (table != Table.MISSING) {
        return;
      }
      if (changes == null) {
        changes = new HashMap<>();
        writing.lock();
      }
      boolean exists = of(prefix(key)) > 0 && newest.get(table, key) != null;
      if (exists != isPut) {
        changes.merge(prefix(key), isPut ? 1 : -1, Integer::sum);
      }
    }

    /** Call once the write has succeeded. */
    void committed() {
      if (changes != null) {
        changes.forEach(
            (prefix, change) -> {
              long count = counts.addAndGet(prefix, change);
              assert count >= 0 : "a negative count of missing extents";
            });
      }
    }

    @Override
    public void close() {
      if (changes != null) {
        writing.unlock();
      }
    }
  }
}
