package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.store.SmallFiles.Group;
import dev.trivet.store.SmallFiles.TableFile;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * Compacts the {@link SmallFiles} of an open database in the background, on a thread that exits
 * when there is no more work. It also has RocksDB free the values of small blobs that were packed
 * or deleted.
 */
final class SmallSstCompactor implements AutoCloseable {
  /** Fewer deleted inline values take at most 16 MiB. */
  private static final int MIN_DELETIONS = 256;

  private final RocksDB database;
  private final ColumnFamilies families;
  private final Consumer<? super RocksDBException> onFailure;

  /** Held by the compacting thread, and finally by {@link #close}. */
  private final Semaphore turn = new Semaphore(1);

  private volatile boolean isClosed;

  /**
   * How many new files start a compaction of the inline values. Only the holder of the turn uses
   * it.
   */
  private int inlineTrigger = OpenDatabase.RUNS;

  /**
   * @param onFailure called on the compacting thread when files could not be merged
   */
  SmallSstCompactor(
      RocksDB database, ColumnFamilies families, Consumer<? super RocksDBException> onFailure) {
    this.database = database;
    this.families = families;
    this.onFailure = onFailure;
  }

  /** Starts a compaction without waiting for it, unless the previous one is still running. */
  void begin() {
    if (!turn.tryAcquire()) {
      return;
    }
    boolean isBegun = false;
    try {
      Thread.ofPlatform().name("join-files").daemon().start(this::joinAll);
      isBegun = true;
    } finally {
      // Starting a thread can fail. Without this, close would block forever.
      if (!isBegun) {
        turn.release();
      }
    }
  }

  private void joinAll() {
    try (CompactionOptions options =
        new CompactionOptions().setCompression(CompressionType.LZ4_COMPRESSION)) {
      Map<String, List<TableFile>> files = sortedFiles();
      families
          .existing()
          .forEach((table, family) -> {
            for (Group group : SmallFiles.in(files.getOrDefault(table.familyName(), List.of()))) {
              join(family, group, options);
            }
          });
      maybeFreeInlineValues();
    } finally {
      turn.release();
    }
  }

  /**
   * A few small files of deletions can keep gigabytes of values on disk, and RocksDB would wait for
   * more files. It is told not to wait while a quarter of the rows are deleted. The Java binding of
   * {@code suggestCompactRange} is no help, because it passes an empty range.
   */
  private void maybeFreeInlineValues() {
    ColumnFamilyHandle family = families.find(Table.INLINE);
    if (family == null || isClosed) {
      return;
    }
    long values = 0;
    long deletions = 0;
    for (LiveFileMetaData file : database.getLiveFilesMetaData()) {
      if (new String(file.columnFamilyName(), UTF_8).equals(Table.INLINE.familyName())) {
        values += file.numEntries() - file.numDeletions();
        deletions += file.numDeletions();
      }
    }
    int trigger = deletions > Math.max(MIN_DELETIONS, values / 4) ? 1 : OpenDatabase.RUNS;
    try {
      if (trigger != inlineTrigger) {
        database.setOptions(
            family,
            MutableColumnFamilyOptions.builder()
                .setLevel0FileNumCompactionTrigger(trigger)
                .build());
        inlineTrigger = trigger;
      }
    } catch (RocksDBException e) {
      onFailure.accept(e);
    }
  }

  /** By table, in the order of their keys. In level 0 files overlap: RocksDB merges them anyway. */
  private Map<String, List<TableFile>> sortedFiles() {
    return database.getLiveFilesMetaData().stream()
        .filter(file -> file.level() > 0)
        .sorted(Comparator.comparing(SstFileMetaData::smallestKey, Arrays::compareUnsigned))
        .collect(
            Collectors.groupingBy(
                file -> new String(file.columnFamilyName(), UTF_8),
                Collectors.mapping(TableFile::of, Collectors.toList())));
  }

  private void join(ColumnFamilyHandle family, Group group, CompactionOptions options) {
    if (isClosed) {
      return;
    }
    try {
      var _ = database.compactFiles(options, family, group.names(), group.level(), -1, null);
    } catch (RocksDBException e) {
      onFailure.accept(e);
    }
  }

  /** The database is not used any more when this returns. */
  @Override
  public void close() {
    isClosed = true;
    turn.acquireUninterruptibly();
  }
}
