package dev.trivet.store;

import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Caches the rows that the apply thread read or wrote last, so that rewritten keys and the state's
 * counters need no lookup in RocksDB. Such lookups take a third of the time to apply a put.
 *
 * <p>Invariant: a cached row equals the committed one. Absence is cached only for the state's
 * counters, many of which are never set. Confined to the apply thread.
 */
final class RowCache implements Rows {
  /** The tables whose rows are read by exact key, and soon read again. */
  private static final Set<Table> TABLES =
      EnumSet.of(
          Table.META,
          Table.CURRENT,
          Table.LEASE,
          Table.VOLUME,
          Table.SESSION,
          Table.SESSION_ANSWER,
          Table.VOLUME_MOUNTS,
          Table.DELEGATION,
          Table.INODE,
          Table.EXTENT);

  private final Rows below;
  private final RecentRows recent;

  RowCache(Rows below, long maxBytes) {
    this.below = below;
    this.recent = new RecentRows(maxBytes);
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    if (!TABLES.contains(table)) {
      return below.get(table, key);
    }
    int known = recent.find(table, key);
    if (known != RecentRows.UNKNOWN) {
      return recent.value(known);
    }
    byte[] read = below.get(table, key);
    if (read != null || table == Table.META) {
      recent.keep(table, key, read);
    }
    return read;
  }

  @Override
  public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return below.scan(table, fromInclusive, toExclusive);
  }

  @Override
  public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return below.scanBackward(table, fromInclusive, toExclusive);
  }

  /** Updates the cache with a row of a committed batch; null means that it was deleted. */
  void committed(Table table, byte[] key, byte @Nullable [] now) {
    if (!TABLES.contains(table)) {
      return;
    }
    if (now == null) {
      recent.forget(table, key);
    } else {
      recent.keep(table, key, now);
    }
  }
}
