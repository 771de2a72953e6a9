package dev.trivet.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Knows the first keys of a queue table. Such a table is polled all the time and is nearly empty,
 * but holds a tombstone for each row that it has had, which an iterator would visit at every poll.
 * With this index, {@link QueueCursor} looks up the known keys and iterates only beyond them.
 *
 * <p>Invariant: in each state of the database with a sequence number of at least {@code validFrom},
 * every row below {@code limit} has its key in {@code keys}, or in {@code gone} with a higher
 * sequence number. Writers add keys before they write; readers report what they have found. Scans
 * therefore return the same rows with or without the index. Thread-safe.
 */
final class QueueIndex {
  static final int MAX_KEYS = 1024;

  /** A view can use the index until this many rows have gone since it was opened. */
  static final int MAX_GONE = 256;

  /** Keys that may have a row. */
  @GuardedBy("this") private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

  /** For older views: keys that have had no row since a sequence number. */
  @GuardedBy("this") private final NavigableMap<byte[], Long> gone = new TreeMap<>(Arrays::compareUnsigned);

  /** The keys that were added to {@code gone}, oldest first. */
  @GuardedBy("this") private final Deque<byte[]> goneInOrder = new ArrayDeque<>();

  @GuardedBy("this") private long lastGone;

  /** Null if the index covers the whole table. */
  @GuardedBy("this") private byte @Nullable [] limit = new byte[0];

  @GuardedBy("this") private long validFrom;

  @GuardedBy("this") private long lastPut;

  @GuardedBy("this") private int putsInProgress;

  /**
   * The first place at which a row may be.
   *
   * @param isKnownKey whether to look up only this key; otherwise the index knows nothing from here
   *     on
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Next(byte[] key, boolean isKnownKey) {}

  static Map<Table, QueueIndex> ofAllQueues() {
    Map<Table, QueueIndex> indexes = new EnumMap<>(Table.class);
    for (Table table : List.of(Table.DUE, Table.GARBAGE, Table.SWEEP, Table.MISSING)) {
      indexes.put(table, new QueueIndex());
    }
    return indexes;
  }

  /** Call before a write, with the keys that it puts. They must not be changed afterwards. */
  synchronized void beginPut(List<byte[]> written) {
    putsInProgress++;
    for (byte[] key : written) {
      if (isBelow(key, limit)) {
        keys.add(key);
        if (keys.size() > MAX_KEYS) {
          limit = keys.removeLast();
        }
      }
    }
  }

  /** Call after that write, with the sequence number of the database. */
  synchronized void endPut(long sequence) {
    assert putsInProgress > 0;
    putsInProgress--;
    lastPut = Math.max(lastPut, sequence);
  }

  /** Null if the state with this sequence number has no row from this key on. */
  synchronized @Nullable Next next(byte[] from, long sequence) {
    if (sequence < validFrom || !isBelow(from, limit)) {
      return new Next(from, /* isKnownKey= */ false);
    }
    byte[] key = keys.ceiling(from);
    byte[] former = sequence < lastGone ? gone.ceilingKey(from) : null;
    if (former != null && isBelow(former, key)) {
      key = former;
    }
    if (key != null && isBelow(key, limit)) {
      return new Next(key, /* isKnownKey= */ true);
    }
    return limit == null ? null : new Next(limit, /* isKnownKey= */ false);
  }

  /** Records that the state with this sequence number has no row with a known key. */
  synchronized void foundAbsent(byte[] key, long sequence) {
    if (isCurrent(sequence) && keys.remove(key)) {
      gone.merge(key, sequence, Math::max);
      goneInOrder.addLast(key);
      lastGone = Math.max(lastGone, sequence);
      if (goneInOrder.size() > MAX_GONE) {
        Long since = gone.remove(goneInOrder.removeFirst());
        validFrom = since == null ? validFrom : Math.max(validFrom, since);
      }
    }
  }

  /**
   * Records that the state with this sequence number has no row in a range. The index grows if the
   * range includes its limit.
   *
   * @param toExclusive null for the end of the table
   * @param isRow whether there is a row at the end of the range
   */
  synchronized void foundEmpty(
      byte[] from, byte @Nullable [] toExclusive, boolean isRow, long sequence) {
    if (!isCurrent(sequence)
        || limit == null
        || isBelow(limit, from)
        || (toExclusive != null && isBelow(toExclusive, limit))) {
      return;
    }
    validFrom = Math.max(validFrom, sequence);
    limit = toExclusive == null ? null : toExclusive.clone();
    if (isRow && limit != null && keys.size() < MAX_KEYS) {
      keys.add(limit);
      limit = successor(limit);
    }
  }

  /** Whether no row can have been put since. */
  @GuardedBy("this") private boolean isCurrent(long sequence) {
    return putsInProgress == 0 && lastPut <= sequence;
  }

  /** The lowest key above this one. */
  static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /** A null bound is above every key. */
  static boolean isBelow(byte[] key, byte @Nullable [] bound) {
    return bound == null || Arrays.compareUnsigned(key, bound) < 0;
  }
}
