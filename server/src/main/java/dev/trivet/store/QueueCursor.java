package dev.trivet.store;

import org.jspecify.annotations.Nullable;

/** Scans a queue table with the help of its {@link QueueIndex}, and keeps that up to date. */
final class QueueCursor implements Cursor {
  private final ReadView rows;
  private final long sequence;
  private final Table table;
  private final QueueIndex index;
  private final byte @Nullable [] to;

  /** All rows below this key have been returned. */
  private byte[] position;

  /** Set once the scan has left the known keys. */
  private @Nullable Cursor rest;

  private byte[] key = new byte[0];
  private byte[] value = new byte[0];

  /**
   * @param rows the state with this sequence number, without the index. The cursor closes it
   */
  QueueCursor(
      ReadView rows,
      long sequence,
      Table table,
      QueueIndex index,
      byte[] fromInclusive,
      byte @Nullable [] toExclusive) {
    this.rows = rows;
    this.sequence = sequence;
    this.table = table;
    this.index = index;
    this.position = fromInclusive;
    this.to = toExclusive;
  }

  @Override
  public boolean next() {
    while (rest == null) {
      QueueIndex.Next next = index.next(position, sequence);
      if (next == null || !QueueIndex.isBelow(next.key(), to)) {
        return false;
      }
      if (!next.isKnownKey()) {
        position = next.key();
        rest = rows.scan(table, position, to);
      } else if (lookUp(next.key())) {
        return true;
      }
    }
    boolean hasRow = rest.next();
    index.foundEmpty(position, hasRow ? rest.key() : to, hasRow, sequence);
    if (hasRow) {
      key = rest.key();
      position = QueueIndex.successor(key);
    }
    return hasRow;
  }

  private boolean lookUp(byte[] known) {
    position = QueueIndex.successor(known);
    byte[] found = rows.get(table, known);
    if (found == null) {
      index.foundAbsent(known, sequence);
      return false;
    }
    key = known.clone();
    value = found;
    return true;
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public byte[] value() {
    return rest == null ? value : rest.value();
  }

  @Override
  public void close() {
    if (rest != null) {
      rest.close();
    }
    rows.close();
  }
}
