package dev.trivet.store;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where the live rows of a queue table begin. A queue is polled from its start and
 * emptied from its start, so without this each poll would visit all tombstones again.
 *
 * <p>Invariant: no state of the database with a sequence number of at least {@code validFrom} has a
 * row below {@code head}. Writers lower the head before they write; readers raise it. Scans
 * therefore return the same rows with or without it. Thread-safe.
 */
final class QueueHead {
  /** Null when the table is empty. */
  private byte @Nullable [] head = new byte[0];

  private long validFrom;
  private long lastPut;
  private int putsInProgress;

  static Map<Table, QueueHead> ofAllQueues() {
    Map<Table, QueueHead> heads = new EnumMap<>(Table.class);
    for (Table table : List.of(Table.DUE, Table.GARBAGE, Table.SWEEP, Table.MISSING)) {
      heads.put(table, new QueueHead());
    }
    return heads;
  }

  /** Call before a write, with the lowest key that it puts. */
  synchronized void beginPut(byte[] key) {
    putsInProgress++;
    if (isBelow(key, head)) {
      head = key;
    }
  }

  /** Call after that write, with the sequence number of the database. */
  synchronized void endPut(long sequence) {
    putsInProgress--;
    lastPut = Math.max(lastPut, sequence);
  }

  /** A key that no row is below at this sequence number or later; null if there is no row. */
  synchronized byte @Nullable [] at(long sequence) {
    return sequence >= validFrom ? head : new byte[0];
  }

  /**
   * Records that a reader found no row below a key. Ignored if a row may have been put since.
   *
   * @param key null if it found no row in the whole table
   * @param earliest the lowest sequence number that the reader may have seen
   * @param latest the highest one
   */
  synchronized void raise(byte @Nullable [] key, long earliest, long latest) {
    if (putsInProgress == 0 && lastPut <= earliest && head != null && isBelow(head, key)) {
      head = key == null ? null : key.clone();
      validFrom = Math.max(validFrom, latest);
    }
  }

  private static boolean isBelow(byte[] key, byte @Nullable [] limit) {
    return limit == null || Arrays.compareUnsigned(key, limit) < 0;
  }
}
