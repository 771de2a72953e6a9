package dev.trivet.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Remembers which groups of rows have changed since an entry, so that a backup can skip the others.
 * A group is the rows of a table that share a prefix: a volume's id, a {@linkplain #RANGE_BYTES
 * range} of its inode numbers, or a bucket's name and the zero byte after it.
 *
 * <p>Groups are hashed into a fixed number of slots, so an unchanged group may count as changed,
 * but never the reverse. Nothing is stored: the results hold only for the indexes of {@linkplain
 * #mark marks} that this object remembers. It is discarded when the tables are closed or replaced.
 * A virtual machine that is rolled back with its memory keeps it, and then uses indexes a second
 * time, but has forgotten the marks since.
 *
 * <p>Invariant: a change is noted before any view shows it. Thread-safe, with one writer.
 */
public final class ChangeTracker {
  /** A volume's id, and all but the last two bytes of an inode's or content's number. */
  public static final int RANGE_BYTES = 2 * Long.BYTES - 2;

  private static final int SLOT_BITS = 15;

  private static final int MAX_MARKS = 1024;

  private final SecureRandom random = new SecureRandom();
  private final long seed = random.nextLong();

  /** The index of each mark by its id, oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Long> marks = new LinkedHashMap<>();

  /** The index of the last entry that changed a group of each slot. */
  private final AtomicLongArray changedAt = new AtomicLongArray(1 << SLOT_BITS);

  ChangeTracker() {}

  /** Marks the instant of a view, and returns the mark's id, which is random and not 0. */
  public synchronized long mark(long index) {
    long id = random.nextLong() | 1;
    marks.put(id, index);
    if (marks.size() > MAX_MARKS) {
      marks.pollFirstEntry();
    }
    return id;
  }

  /** Whether this is one of the last marks that this object has made. */
  public synchronized boolean hasMark(long id, long index) {
    return Long.valueOf(index).equals(marks.get(id));
  }

  /**
   * @param index above that of every view so far
   */
  void note(Table table, byte[] key, long index) {
    int owner = ownerBytes(table, key);
    if (owner > 0) {
      changedAt.setRelease(slot(table, key, owner), index);
    }
    if (hasRanges(table)) {
      changedAt.setRelease(slot(table, key, RANGE_BYTES), index);
    }
  }

  /** Whether no entry after this one has changed a row of the group. */
  public boolean isUnchangedSince(long index, Table table, byte[] prefix) {
    boolean isGroup =
        (prefix.length > 0 && prefix.length == ownerBytes(table, prefix))
            || (hasRanges(table) && prefix.length == RANGE_BYTES);
    if (!isGroup) {
      throw new IllegalArgumentException(
          "no group of " + table + " has this prefix of " + prefix.length + " bytes");
    }
    return changedAt.getAcquire(slot(table, prefix, prefix.length)) <= index;
  }

  private static boolean hasRanges(Table table) {
    return table == Table.INODE
        || table == Table.DENTRY
        || table == Table.SLICE
        || table == Table.XATTR;
  }

  /** The length of the prefix that names the row's volume or bucket; 0 if that is not tracked. */
  private static int ownerBytes(Table table, byte[] key) {
    if (table == Table.SLICE || table == Table.SAVED_ROW) {
      return Long.BYTES;
    }
    if (table == Table.OBJECT || table == Table.OBJECT_VERSION) {
      for (int at = 0; at < key.length; at++) {
        if (key[at] == 0) {
          return at + 1;
        }
      }
    }
    return 0;
  }

  /** FNV-1a, with a random seed so that no collision lasts. A short key ends with zeros. */
  private int slot(Table table, byte[] key, int length) {
    long hash = seed + table.id() * 0x9E3779B97F4A7C15L;
    for (int at = 0; at < length; at++) {
      hash = (hash ^ (at < key.length ? key[at] & 0xff : 0)) * 0x100000001B3L;
    }
    return (int) (((hash ^ (hash >>> 32)) * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - SLOT_BITS));
  }
}
