package dev.trivet.store;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the space of deleted and overwritten rows by rewriting the tables of an open database.
 *
 * <p>Many tables are rewritten entirely before their old files are deleted, so a table is only
 * started if the disk has room for its live rows. RocksDB cannot estimate their size if most rows
 * were deleted; the rows are then counted.
 *
 * <p>{@link Store#reclaim()} allows half of the free space, so that it cannot fill the disk.
 */
final class ManualCompactor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ManualCompactor.class);

  private static final Duration VIEW_WAIT = Duration.ofMinutes(1);
  private static final Duration VIEW_POLL = Duration.ofMillis(50);

  /** RocksDB's default: a compaction moves the values of the oldest quarter of the blob files. */
  private static final double USUAL_BLOB_SHARE = 0.25;

  private final RocksDB database;
  private final ColumnFamilies families;
  private final Rows newest;

  /** Cancelled permanently before the tables are closed. */
  private final CompactRangeOptions options;

  ManualCompactor(RocksDB database, ColumnFamilies families, Rows newest) {
    this.database = database;
    this.families = families;
    this.newest = newest;
    this.options =
        new CompactRangeOptions()
            .setBottommostLevelCompaction(BottommostLevelCompaction.kForce)
            // Unless the flag is set beforehand, a running compaction cannot be cancelled.
            .setCanceled(false);
  }

  /** See {@link OpenTables#reclaim}. */
  void reclaim(long spareBytes) {
    long spare = spareBytes;
    try {
      for (Map.Entry<Table, ColumnFamilyHandle> table : families.existing().entrySet()) {
        long needed = needed(table.getKey(), table.getValue(), spare);
        if (options.canceled()) {
          return;
        }
        if (needed > spare) {
          LOG.info("table {} is not rewritten: the disk can spare {} bytes", table.getKey(), spare);
        } else {
          database.compactRange(table.getValue(), null, null, options);
          // The space is not free yet: a checkpoint may retain the old files.
          spare -= needed;
        }
      }
    } catch (RocksDBException e) {
      if (!options.canceled()) {
        throw new StoreException("giving space back failed", e);
      }
    }
  }

  /** See {@link Store#purgeContent}. */
  Store.Purge purgeContent(long spareBytes) {
    try {
      if (!awaitOlderViews()) {
        return Store.Purge.POSTPONED;
      }
      List<ColumnFamilyHandle> chosen = new ArrayList<>();
      long spare = spareBytes;
      for (Map.Entry<Table, ColumnFamilyHandle> table : families.existing().entrySet()) {
        if (table.getKey().hasLargeValues() || table.getKey() == Table.STANDBY) {
          chosen.add(table.getValue());
          spare -= needed(table.getKey(), table.getValue(), spare);
          if (spare < 0) {
            return Store.Purge.NO_ROOM;
          }
        }
      }
      for (ColumnFamilyHandle family : chosen) {
        setBlobShare(family, 1);
        try {
          database.compactRange(family, null, null, options);
        } finally {
          setBlobShare(family, USUAL_BLOB_SHARE);
        }
      }
    } catch (RocksDBException e) {
      if (!options.canceled()) {
        throw new StoreException("purging deleted content failed", e);
      }
    }
    return options.canceled() ? Store.Purge.POSTPONED : Store.Purge.DONE;
  }

  /** A compaction keeps the rows that an open view shows. Returns false if one stays open. */
  private boolean awaitOlderViews() throws RocksDBException {
    long latest = database.getLatestSequenceNumber();
    for (long polls = VIEW_WAIT.dividedBy(VIEW_POLL); polls > 0 && !options.canceled(); polls--) {
      long oldest = database.getLongProperty("rocksdb.oldest-snapshot-sequence");
      if (oldest == 0 || oldest >= latest) {
        return true;
      }
      LockSupport.parkNanos(VIEW_POLL.toNanos());
    }
    return false;
  }

  private void setBlobShare(ColumnFamilyHandle family, double share) throws RocksDBException {
    database.setOptions(
        family,
        MutableColumnFamilyOptions.builder().setBlobGarbageCollectionAgeCutoff(share).build());
  }

  /**
   * Estimates the size of a table after it is rewritten.
   *
   * @param most the size at which counting stops
   */
  private long needed(Table table, ColumnFamilyHandle family, long most) throws RocksDBException {
    long files =
        database.getLongProperty(family, "rocksdb.total-sst-files-size")
            + database.getLongProperty(family, "rocksdb.total-blob-file-size");
    if (files <= most) {
      return files;
    }
    long beganSeconds = Instant.now().getEpochSecond();
    long rows;
    try (PackedRows packed = new PackedRows();
        Cursor cursor = newest.scan(table, new byte[0], null)) {
      while (packed.bytes() <= most && !options.canceled() && cursor.next()) {
        packed.add(cursor.key(), cursor.value());
      }
      rows = packed.bytes();
    }
    // An older view retains rows that were not counted.
    long oldestView = database.getLongProperty("rocksdb.oldest-snapshot-time");
    return oldestView > 0 && oldestView < beganSeconds ? files : rows;
  }

  /** Cancels the running reclaim and all later ones. Thread-safe. */
  void stop() {
    var _ = options.setCanceled(true);
  }

  /** Must not be called while a reclaim is running. */
  @Override
  public void close() {
    options.close();
  }
}
