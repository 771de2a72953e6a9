package dev.trivet.store;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The number of rows in a node-local table, by the first byte of their keys. The apply thread and
 * the table's owner both write it, so a write holds a lock from its first lookup to its commit.
 *
 * <p>Thread-safe. Reading a count never waits.
 */
public final class RowCounts {
  private static final int PREFIXES = 256;

  private final AtomicLongArray counts = new AtomicLongArray(PREFIXES);
  private final ReentrantLock writing = new ReentrantLock();

  /** Counts a row that exists already. Only for use before the first write. */
  public void addExisting(byte[] key) {
    counts.incrementAndGet(prefix(key));
  }

  public long of(int prefix) {
    return counts.get(prefix);
  }

  /** Begins a write that names each key at most once. */
  public Update begin(Predicate<byte[]> isStored) {
    return new Update(isStored);
  }

  private static int prefix(byte[] key) {
    return key.length == 0 ? 0 : Byte.toUnsignedInt(key[0]);
  }

  /** The changes of one write. Confined to its thread. */
  public final class Update implements AutoCloseable {
    private final Predicate<byte[]> isStored;

    /** Null until the write touches the table; the lock is held from then on. */
    private @Nullable Map<Integer, Integer> changes;

    private Update(Predicate<byte[]> isStored) {
      this.isStored = isStored;
    }

    /** Records a row that is about to be put or deleted. */
    public void note(byte[] key, boolean isPut) {
      if (changes == null) {
        changes = new HashMap<>();
        writing.lock();
      }
      boolean exists = of(prefix(key)) > 0 && isStored.test(key);
      if (exists != isPut) {
        changes.merge(prefix(key), isPut ? 1 : -1, Integer::sum);
      }
    }

    /** Call once the write has succeeded. */
    public void committed() {
      if (changes != null) {
        changes.forEach((prefix, change) -> {
          long count = counts.addAndGet(prefix, change);
          assert count >= 0 : "a negative count of rows";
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
