package dev.trivet.store;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionOptionsUniversal;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksObject;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open RocksDB instance with all its native objects. Closing frees them in order.
 *
 * <p>The filters and indexes of the tables of files and objects are partitioned. They outgrow the
 * cache, and a miss then reads 4 KiB instead of a whole file's filter.
 */
final class OpenDatabase implements OpenTables {
  private static final Logger LOG = LoggerFactory.getLogger(OpenDatabase.class);

  /** Four shards. The default has so many that a large file's filter does not fit into one. */
  private static final int CACHE_SHARD_BITS = 2;

  /** The part of the cache that rows cannot push filters and indexes out of. */
  private static final double FOR_FILTERS = 0.5;

  private static final long FLUSH_POLL_NANOS = 200_000;

  /** Sorted runs of a table that are merged at once. */
  static final int RUNS = 8;

  /**
   * The tables that grow with the files and objects, besides those that are created on write. Their
   * filters and indexes outgrow the cache, so they are stored in pieces: a miss then reads 4 KiB
   * instead of the megabytes of a whole file's.
   */
  private static final Set<Table> PARTITIONED =
      EnumSet.of(
          Table.INODE,
          Table.DENTRY,
          Table.SLICE,
          Table.OBJECT,
          Table.INLINE,
          Table.EXTENT,
          Table.MISSING);

  /** The manifest grows with each flush, and every checkpoint copies it. The default is 1 GiB. */
  private static final long MAX_MANIFEST_BYTES = 8 << 20;

  private final Path directory;
  private final Consumer<? super TrivetException> onDamage;
  private final RocksDB database;
  private final ColumnFamilies families;
  private final List<RocksObject> owned;
  private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
  private final ReadOptions newestOptions;
  private final Map<Table, QueueIndex> queues = QueueIndex.ofAllQueues();
  private final LongAccumulator mostTombstones = new LongAccumulator(Math::max, 0);

  /** Of the scans of {@link #newest} since the last write. */
  private final TombstoneCounter entryTombstones;

  private final Rows newest;
  private final SmallSstCompactor smallSstCompactor;
  private final ManualCompactor reclaimer;

  /** The cache for the most recently opened view. */
  private volatile MetaRowCache seen = new MetaRowCache(-1);

  private OpenDatabase(
      Path directory,
      Consumer<? super TrivetException> onDamage,
      ColumnFamilies families,
      List<RocksObject> owned) {
    this.directory = directory;
    this.onDamage = onDamage;
    this.database = families.database();
    this.families = families;
    this.owned = owned;
    this.newestOptions = new ReadOptions();
    this.entryTombstones = new TombstoneCounter(database, mostTombstones);
    this.newest =
        new IndexedRows(
            new RocksRows(database, families, newestOptions, entryTombstones, this::readFailure),
            queues,
            () -> openState(entryTombstones));
    this.smallSstCompactor = new SmallSstCompactor(database, families, this::notJoined);
    this.reclaimer = new ManualCompactor(database, families, newest);
  }

  /**
   * @param onDamage see {@link Store#open(Path, StoreOptions, Consumer)}
   */
  static OpenDatabase open(
      Path directory, StoreOptions options, Consumer<? super TrivetException> onDamage) {
    // Before any RocksDB object is constructed, or its native constructor is not found.
    NativeLibrary.load();
    List<RocksObject> owned = new ArrayList<>();
    Cache cache =
        own(owned, new LRUCache(options.blockCacheBytes(), CACHE_SHARD_BITS, false, FOR_FILTERS));
    WriteBufferManager buffers = own(owned, new WriteBufferManager(options.memtableBytes(), cache));
    BloomFilter filter = own(owned, new BloomFilter(10));
    BlockBasedTableConfig blocks = blocks(cache, filter);
    BlockBasedTableConfig partitioned =
        blocks(cache, filter)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setPinTopLevelIndexAndFilter(true);
    DBOptions database =
        own(
            owned,
            new DBOptions()
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                // Without a write-ahead log all tables must be flushed together, or the applied
                // index could run ahead of rows.
                .setAtomicFlush(true)
                // A flush during shutdown may be abandoned without an error, so the store flushes
                // before it closes.
                .setAvoidFlushDuringShutdown(true)
                // There is only one writer, and concurrent writes cost memory for each table.
                .setAllowConcurrentMemtableWrite(false)
                .setParanoidChecks(true)
                .setMaxBackgroundJobs(2)
                .setMaxOpenFiles(options.maxOpenFiles())
                .setMaxManifestFileSize(MAX_MANIFEST_BYTES)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(1 << 20)
                .setWriteBufferManager(buffers));
    Map<Table, ColumnFamilyOptions> tables = new EnumMap<>(Table.class);
    for (Table table : Table.values()) {
      tables.put(
          table,
          own(
              owned,
              family(
                  table,
                  PARTITIONED.contains(table) || table.isCreatedOnWrite() ? partitioned : blocks)));
    }
    try {
      Files.createDirectories(directory);
      ColumnFamilies opened =
          ColumnFamilies.open(directory, database, own(owned, family(blocks)), tables);
      return new OpenDatabase(directory, onDamage, opened, owned);
    } catch (RocksDBException | IOException e) {
      owned.reversed().forEach(RocksObject::close);
      if (e instanceof RocksDBException broken && isCorruption(broken)) {
        throw damage(directory, broken);
      }
      // RocksDB rejects a table that it was not asked to open, before the format can be read.
      FormatCheck.requireKnownTables(directory);
      throw new StoreException("opening the store in " + directory + " failed", e);
    }
  }

  static boolean isCorruption(RocksDBException e) {
    Status status = e.getStatus();
    return status != null && status.getCode() == Status.Code.Corruption;
  }

  static TrivetException damage(Path directory, RocksDBException found) {
    return ErrorCode.DATA_CORRUPT.exception(
        "the store in " + directory + " is damaged: " + found.getMessage(), found);
  }

  private StoreException readFailure(String what, RocksDBException cause) {
    if (isCorruption(cause)) {
      onDamage.accept(damage(directory, cause));
    }
    return new StoreException(what + " failed", cause);
  }

  /**
   * Harmless: RocksDB may be compacting one of the files. A failing disk also makes a write fail.
   */
  private void notJoined(RocksDBException cause) {
    StoreException failure = readFailure("joining files", cause);
    LOG.debug("small files of {} stay as they are", directory, failure);
  }

  /** Without a snapshot. */
  @Override
  public Rows newest() {
    return newest;
  }

  @Override
  public ReadView view(Runnable onClose) {
    IndexedRows.State state = openState(new TombstoneCounter(database, mostTombstones));
    // The cursors borrow the view's state.
    Rows rows =
        new IndexedRows(
            state.view(),
            queues,
            () -> new IndexedRows.State(new ReadView(state.view(), () -> {}), state.sequence()));
    return new ReadView(
        seen(state.sequence()).over(rows),
        () -> {
          state.view().close();
          onClose.run();
        });
  }

  private IndexedRows.State openState(TombstoneCounter tombstones) {
    Snapshot snapshot = database.getSnapshot();
    ReadOptions reading = new ReadOptions().setSnapshot(snapshot);
    ReadView view =
        new ReadView(
            new RocksRows(database, families, reading, tombstones, this::readFailure),
            () -> {
              database.releaseSnapshot(snapshot);
              reading.close();
            });
    return new IndexedRows.State(view, snapshot.getSequenceNumber());
  }

  @Override
  public long mostTombstonesVisited() {
    return mostTombstones.get();
  }

  private MetaRowCache seen(long lastWrite) {
    MetaRowCache known = seen;
    if (!known.isOf(lastWrite)) {
      known = new MetaRowCache(lastWrite);
      seen = known;
    }
    return known;
  }

  @Override
  public Writes begin() {
    return new BatchOfWrites();
  }

  /** Raft's log is the write-ahead log: RocksDB's own is off. */
  private final class BatchOfWrites implements Writes {
    private final WriteBatch writes = new WriteBatch();

    /** The keys that this batch puts into each queue. */
    private final Map<QueueIndex, List<byte[]>> enqueued = new HashMap<>();

    @Override
    public void put(Table table, byte[] key, byte[] value) {
      QueueIndex queue = queues.get(table);
      if (queue != null) {
        enqueued.computeIfAbsent(queue, _ -> new ArrayList<>()).add(key.clone());
      }
      try {
        writes.put(families.findOrCreate(table), key, value);
      } catch (RocksDBException e) {
        throw new StoreException("writing table " + table + " failed", e);
      }
    }

    @Override
    public void delete(Table table, byte[] key) {
      ColumnFamilyHandle family = families.find(table);
      if (family == null) {
        return;
      }
      try {
        writes.delete(family, key);
      } catch (RocksDBException e) {
        throw new StoreException("writing table " + table + " failed", e);
      }
    }

    @Override
    public void commit() {
      entryTombstones.reset();
      enqueued.forEach(QueueIndex::beginPut);
      try {
        database.write(withoutLog, writes);
      } catch (RocksDBException e) {
        throw new StoreException("writing failed", e);
      } finally {
        enqueued.keySet().forEach(queue -> queue.endPut(database.getLatestSequenceNumber()));
      }
    }

    @Override
    public void close() {
      writes.close();
    }
  }

  @Override
  public void flush() {
    try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
      long failures = count("rocksdb.background-errors");
      families.flush(waiting);
      awaitFlushes(failures);
    } catch (RocksDBException e) {
      throw new StoreException("flushing failed", e);
    }
  }

  /**
   * Waits until no table has a pending flush. RocksDB's own wait is not enough: when another flush
   * is running, it compares one table's progress with another table's number, and may return when
   * that flush ends, before the requested one has begun.
   */
  private void awaitFlushes(long failuresBefore) throws RocksDBException {
    while (count("rocksdb.num-immutable-mem-table") > 0) {
      if (count("rocksdb.background-errors") > failuresBefore) {
        throw new StoreException("flushing failed: see the LOG file in the store's directory");
      }
      LockSupport.parkNanos(FLUSH_POLL_NANOS);
    }
  }

  private long count(String property) throws RocksDBException {
    return database.getAggregatedLongProperty(property);
  }

  /** Hard links where possible. */
  @Override
  public void checkpoint(Path target) {
    // RocksDB flushes for a checkpoint itself, but may not wait for it: see awaitFlushes.
    flush();
    try (Checkpoint checkpoint = Checkpoint.create(database)) {
      checkpoint.createCheckpoint(target.toString());
    } catch (RocksDBException e) {
      throw new StoreException("writing a checkpoint to " + target + " failed", e);
    }
    smallSstCompactor.begin();
  }

  @Override
  public void reclaim(long spareBytes) {
    reclaimer.reclaim(spareBytes);
  }

  @Override
  public Store.Purge purgeContent(long spareBytes) {
    return reclaimer.purgeContent(spareBytes);
  }

  @Override
  public void stopReclaiming() {
    reclaimer.stop();
  }

  @Override
  public long fileBytes(Table table, byte[] from, byte[] toExclusive) {
    ColumnFamilyHandle family = families.find(table);
    try (Slice start = new Slice(from);
        Slice limit = new Slice(toExclusive)) {
      return family == null
          ? 0
          : database
              .getApproximateSizes(
                  family, List.of(new Range(start, limit)), SizeApproximationFlag.INCLUDE_FILES)[0];
    }
  }

  @Override
  public Store.Size size() {
    try {
      long memory = database.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
      long files = database.getAggregatedLongProperty("rocksdb.total-sst-files-size");
      // Includes the live bytes of blob files.
      long liveFiles = database.getAggregatedLongProperty("rocksdb.estimate-live-data-size");
      long blobs = database.getAggregatedLongProperty("rocksdb.total-blob-file-size");
      // The first rows go into a memtable's initial allocation, which is not counted.
      long total = Math.max(1, memory + files + blobs);
      return new Store.Size(total, Math.clamp(memory + liveFiles, 1, total));
    } catch (RocksDBException e) {
      throw new StoreException("reading the tables' sizes failed", e);
    }
  }

  @Override
  public void close() {
    smallSstCompactor.close();
    reclaimer.close();
    families.close();
    newestOptions.close();
    withoutLog.close();
    database.close();
    owned.reversed().forEach(RocksObject::close);
  }

  private static BlockBasedTableConfig blocks(Cache cache, BloomFilter filter) {
    return new BlockBasedTableConfig()
        .setBlockCache(cache)
        .setCacheIndexAndFilterBlocks(true)
        .setPinL0FilterAndIndexBlocksInCache(true)
        .setFilterPolicy(filter)
        // The last release reads these files after a downgrade, and in snapshots during an upgrade.
        .setFormatVersion(5)
        // Otherwise RocksDB 11 sets a bit in some index blocks that RocksDB 10 reports as damage.
        .setUniformCvThreshold(-1);
  }

  private static ColumnFamilyOptions family(Table table, BlockBasedTableConfig blocks) {
    ColumnFamilyOptions options = family(blocks);
    if (table.hasLargeValues()) {
      options.setEnableBlobFiles(true).setMinBlobSize(4096).setEnableBlobGarbageCollection(true);
    }
    if (table.isPast()) {
      // These rows are written once and deleted all over the table. Leveled compaction rewrites
      // most of the table each time, which took two fifths of a busy node's CPU time. Files with
      // consecutive key ranges, as those of versions have until a compaction, are only moved.
      // Lookups are for rows that exist.
      options.setCompactionStyle(CompactionStyle.UNIVERSAL).setOptimizeFiltersForHits(true);
      try (CompactionOptionsUniversal merging = new CompactionOptionsUniversal()) {
        options.setCompactionOptionsUniversal(merging.setAllowTrivialMove(true));
      }
    }
    if (table == Table.CURRENT) {
      // Each put of a new key causes a memtable lookup that misses.
      options.setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(0.05);
    }
    return options;
  }

  private static ColumnFamilyOptions family(BlockBasedTableConfig blocks) {
    return new ColumnFamilyOptions()
        .setTableFormatConfig(blocks)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setLevelCompactionDynamicLevelBytes(true)
        .setLevel0FileNumCompactionTrigger(RUNS)
        .setLevel0SlowdownWritesTrigger(4 * RUNS)
        .setLevel0StopWritesTrigger(6 * RUNS)
        .setWriteBufferSize(8 << 20)
        .setMaxWriteBufferNumber(3);
  }

  private static <T extends RocksObject> T own(List<RocksObject> owned, T object) {
    owned.add(object);
    return object;
  }
}
