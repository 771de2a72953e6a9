package dev.trivet.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** Reads of RocksDB with given options (a snapshot or the newest). */
final class RocksRows implements Rows {
  private final RocksDB database;
  private final ColumnFamilies families;
  private final ReadOptions options;
  private final TombstoneCounter tombstones;
  private final Failure failure;

  /** Converts RocksDB's error for a failed read into the exception for the reader. */
  interface Failure {
    StoreException of(String what, RocksDBException cause);
  }

  RocksRows(
      RocksDB database,
      ColumnFamilies families,
      ReadOptions options,
      TombstoneCounter tombstones,
      Failure failure) {
    this.database = database;
    this.families = families;
    this.options = options;
    this.tombstones = tombstones;
    this.failure = failure;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    ColumnFamilyHandle family = families.find(table);
    try {
      return family == null ? null : database.get(family, options, key);
    } catch (RocksDBException e) {
      throw failure.of("reading table " + table, e);
    }
  }

  @Override
  public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    ColumnFamilyHandle family = families.find(table);
    return family == null
        ? MergedCursor.EMPTY
        : new Walk(family, fromInclusive, toExclusive, false);
  }

  @Override
  public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    ColumnFamilyHandle family = families.find(table);
    return family == null ? MergedCursor.EMPTY : new Walk(family, fromInclusive, toExclusive, true);
  }

  private final class Walk implements Cursor {
    /** Without a bound, RocksDB visits every tombstone up to the next live row beyond the range. */
    private final @Nullable Slice bound;

    private final @Nullable ReadOptions bounded;
    private final RocksIterator iterator;
    private final byte[] from;
    private final byte @Nullable [] to;
    private final boolean backward;
    private boolean started;
    private byte[] key = new byte[0];

    Walk(ColumnFamilyHandle family, byte[] from, byte @Nullable [] to, boolean backward) {
      byte[] end = backward ? from : to;
      if (end == null) {
        bound = null;
        bounded = null;
      } else {
        bound = new Slice(end);
        ReadOptions copy = new ReadOptions(options);
        bounded = backward ? copy.setIterateLowerBound(bound) : copy.setIterateUpperBound(bound);
      }
      this.iterator = database.newIterator(family, bounded == null ? options : bounded);
      this.from = from;
      this.to = to;
      this.backward = backward;
    }

    @Override
    public boolean next() {
      long before = tombstones.beforeStep();
      step();
      tombstones.afterStep(before);
      if (!iterator.isValid()) {
        try {
          iterator.status();
        } catch (RocksDBException e) {
          throw failure.of("walking a table", e);
        }
        return false;
      }
      key = iterator.key();
      return backward
          ? Arrays.compareUnsigned(key, from) >= 0
          : to == null || Arrays.compareUnsigned(key, to) < 0;
    }

    private void step() {
      if (started) {
        if (!iterator.isValid()) {
          return;
        }
        if (backward) {
          iterator.prev();
        } else {
          iterator.next();
        }
        return;
      }
      started = true;
      if (!backward) {
        iterator.seek(from);
      } else if (to == null) {
        iterator.seekToLast();
      } else {
        iterator.seekForPrev(to);
        if (iterator.isValid() && Arrays.equals(iterator.key(), to)) {
          iterator.prev();
        }
      }
    }

    @Override
    public byte[] key() {
      return key;
    }

    @Override
    public byte[] value() {
      return iterator.value();
    }

    @Override
    public void close() {
      iterator.close();
      if (bounded != null) {
        bounded.close();
      }
      if (bound != null) {
        bound.close();
      }
    }
  }
}
