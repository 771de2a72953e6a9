package dev.trivet.store;

import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tables of one node, in one directory.
 *
 * <p>Invariants: {@link #applied} and {@link #stateHash} belong to the same committed batch. {@link
 * #applied} only increases, except in {@link #replaceWith} and {@link #clear}.
 *
 * <p>An entry that writes more than fits into memory is written in parts. Until it is committed,
 * all other readers see the previous rows. If the process dies meanwhile, it leaves a partial
 * entry, which {@link #isConsistent} reports at the next start. The rows must then be replaced by
 * those of a checkpoint, and the log after it replayed.
 *
 * <p>Threads: {@link #begin} and {@link #commit} are confined to the apply thread. {@link #view} is
 * thread-safe. {@link #putLocal} and {@link #deleteLocal} are for the owner of a node-local table.
 * {@link #replaceWith} waits until all views are closed.
 */
public final class Store implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  private final Path directory;
  private final StoreOptions options;
  private final StoreLocation storeLocation;
  private final ReadViews views;

  /** The rows of {@link Table#MISSING} in the open tables. */
  private volatile RowCounts missing = new RowCounts();

  private volatile OpenTables open;

  /** The changes of the open tables. */
  private volatile ChangeTracker changes = new ChangeTracker();

  private volatile @Nullable UnaryOperator<Rows> overlay;

  /** The cache for the currently open tables. Confined to the apply thread. */
  private RowCache recent;

  private volatile LogPosition applied = LogPosition.NONE;
  private volatile long stateHash;

  /** The hash of all written rows, including parts of an entry. Confined to the apply thread. */
  private long writtenHash;

  private boolean isConsistent;
  private boolean closed;

  private Store(Path directory, StoreOptions options, StoreLocation storeLocation) {
    this.directory = directory;
    this.options = options;
    this.storeLocation = storeLocation;
    this.open = storeLocation.open();
    this.views = new ReadViews(() -> open);
    this.recent = new RowCache(open.newest(), options.rowCacheBytes());
  }

  /**
   * Opens the store in a directory, creating it if the directory is empty.
   *
   * @throws StoreException when the files cannot be read
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT, DATA_TOO_NEW or DATA_TOO_OLD
   */
  public static Store open(Path directory, StoreOptions options) {
    return open(directory, options, _ -> {});
  }

  /**
   * Opens the store for a caller that must stop if it is corrupt.
   *
   * @param onDamage called on the reading thread with DATA_CORRUPT, naming the file and block, when
   *     a read finds corrupt data. The read then fails. May be called more than once
   */
  public static Store open(
      Path directory, StoreOptions options, Consumer<? super TrivetException> onDamage) {
    try {
      new Replacement(directory).settle();
    } catch (IOException e) {
      throw new StoreException("cleaning up next to " + directory + " failed", e);
    }
    return open(directory, options, new StoreLocation.OnDisk(directory, options, onDamage));
  }

  static Store open(Path directory, StoreOptions options, StoreLocation storeLocation) {
    Store store = new Store(directory, options, storeLocation);
    store.load();
    return store;
  }

  /** Whether a store exists in this directory. */
  public static boolean exists(Path directory) {
    return new Replacement(directory).isThere();
  }

  /** Starts the next entry's writes. */
  public Batch begin() {
    return new Batch(recent, options.batchBytes(), this::writePart, this::writeLocal);
  }

  /** Makes a batch visible, together with the position of the entry it came from. */
  public void commit(Batch batch, LogPosition position) {
    if (position.index() <= applied.index()) {
      throw new StoreException(
          "entry " + position.index() + " is applied already: applied is " + applied.index());
    }
    batch.releaseSavepoint();
    long hash = write(batch, position);
    stateHash = hash;
    applied = position;
    views.showNewest();
  }

  /** Writes the batch's current content, without making it visible to other readers. */
  private void writePart(Batch batch) {
    views.pinCommitted();
    var _ = write(batch, null);
  }

  /**
   * Writes a batch and returns the hash of all rows after it.
   *
   * @param position of the entry that this batch completes; null if more parts follow
   */
  private long write(Batch batch, @Nullable LogPosition position) {
    OpenTables target = open;
    ChangeTracker tracker = changes;
    long nextIndex = applied.index() + 1;
    RowHash.Sum sum = new RowHash.Sum(writtenHash);
    try (OpenTables.Writes writes = target.begin();
        RowCounts.Update counts = missing.begin(this::isMissing)) {
      for (Table table : batch.touchedTables()) {
        batch.forEachChanged(
            table,
            (key, before, now) -> {
              if (table.isHashed()) {
                sum.replace(table, key, before, now);
              }
              if (now == null) {
                writes.delete(table, key);
              } else {
                writes.put(table, key, now);
              }
              if (table == Table.MISSING) {
                counts.note(key, now != null);
              }
              tracker.note(table, key, nextIndex);
              recent.committed(table, key, now);
            });
      }
      if (position == null) {
        StoreMetadata.writePart(writes);
      } else {
        StoreMetadata.writeEnd(writes, position, sum.value(), views.isPinned());
      }
      writes.commit();
      counts.committed();
    } catch (StoreException e) {
      recent = new RowCache(target.newest(), options.rowCacheBytes());
      throw new StoreException("writing the entry after " + applied.index() + " failed", e);
    }
    writtenHash = sum.value();
    return writtenHash;
  }

  /**
   * Whether no entry is partly written. False if the previous process died while it wrote an entry
   * in parts; the store's content is then unusable.
   */
  public boolean isConsistent() {
    return isConsistent;
  }

  /** The last entry that is in the tables. */
  public LogPosition applied() {
    return applied;
  }

  /**
   * The sum of the hashes of all replicated rows as of {@link #applied}. Excludes the history
   * tables, whose rows were covered while they were current.
   */
  public long stateHash() {
    return stateHash;
  }

  /** A consistent view of what is committed now. Waits while the tables are being replaced. */
  public ReadView view() {
    return withOverlay(views.open());
  }

  /**
   * Passes the rows of all later views, but not of batches, through a function. It must decide from
   * those rows alone, and be set before the first entry for which it matters is committed.
   */
  public void setOverlay(UnaryOperator<Rows> overlay) {
    this.overlay = overlay;
  }

  private ReadView withOverlay(ReadView view) {
    UnaryOperator<Rows> current = overlay;
    try {
      return current == null ? view : new ReadView(current.apply(view), view::close);
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  /**
   * Like {@link #view}, for threads that must not block.
   *
   * @return null if the tables are being replaced or the maximum number of views is open
   */
  public @Nullable ReadView viewAtOnce() {
    ReadView view = views.tryOpen();
    return view == null ? null : withOverlay(view);
  }

  /**
   * The size of the tables in table files, blob files and memory.
   *
   * @param total includes deleted and overwritten rows that are not yet reclaimed
   * @param live an estimate without those; {@code 0 < live <= total}
   */
  public record Size(long total, long live) {}

  /** Bytes that the tables take. Cheap: nothing is read. */
  public Size size() {
    views.acquire();
    try {
      return open.size();
    } finally {
      views.release();
    }
  }

  /**
   * The most deleted rows that the scans of one log entry or one view have stepped over. It is 0
   * unless assertions are enabled.
   */
  public long mostTombstonesVisited() {
    return open.mostTombstonesVisited();
  }

  /** An estimate of what a range of rows takes in table files. No row is read. */
  public long fileBytes(Table table, byte[] from, byte[] toExclusive) {
    views.acquire();
    try {
      return open.fileBytes(table, from, toExclusive);
    } finally {
      views.release();
    }
  }

  /** Whether a view that was opened for a long scan should be closed now. Thread-safe. */
  public boolean isWaitingForViews() {
    return views.hasWaiters();
  }

  /** Call it while a view is open: the result then belongs to that view's tables. */
  public ChangeTracker changes() {
    return changes;
  }

  /** Position of the entry that a view shows. */
  public static LogPosition appliedIn(Rows rows) {
    return StoreMetadata.applied(rows);
  }

  /**
   * Sets a row of a node-local table outside any entry. It may be lost in a crash, so the owner
   * must be able to recompute it.
   */
  public void putLocal(Table table, byte[] key, byte[] value) {
    withoutReplacement(() -> writeLocal(table, key, value));
  }

  /** Removes a row of a node-local table outside any entry. May be lost at a crash. */
  public void deleteLocal(Table table, byte[] key) {
    withoutReplacement(() -> writeLocal(table, key, null));
  }

  /** Runs a write while holding a view permit, so that the database stays open. */
  private void withoutReplacement(Runnable write) {
    views.acquire();
    try {
      write.run();
    } finally {
      views.release();
    }
  }

  private void writeLocal(Table table, byte[] key, byte @Nullable [] value) {
    requireLocal(table);
    try (OpenTables.Writes writes = open.begin();
        RowCounts.Update counts = missing.begin(this::isMissing)) {
      if (table == Table.MISSING) {
        counts.note(key, value != null);
      }
      if (value == null) {
        writes.delete(table, key);
      } else {
        writes.put(table, key, value);
      }
      writes.commit();
      counts.committed();
    }
  }

  /** The number of rows in {@link Table#MISSING} whose key begins with this byte. Reads nothing. */
  public long missingRows(int firstByte) {
    return missing.of(firstByte);
  }

  /** Makes all committed batches durable. */
  public void flush() {
    open.flush();
  }

  /**
   * Reclaims the space of deleted and overwritten rows that no view needs. Reads and rewrites every
   * table once, so use it only when space is short. Until old files are deleted it uses at most
   * half of the free disk space, because the log needs some too; tables that need more are skipped.
   * Blocks until it is done, or until the tables are about to be replaced or closed.
   */
  public void reclaim() {
    withoutReplacement(() -> {
      flush();
      open.reclaim(usableBytes() / 2);
    });
  }

  /** Like {@link #reclaim()}, but writes at most this many bytes. */
  public void reclaim(long spareBytes) {
    withoutReplacement(() -> {
      flush();
      open.reclaim(spareBytes);
    });
  }

  /** The result of {@link #purgeContent}. */
  public enum Purge {
    DONE,
    /** An old view stayed open, or the tables are about to be replaced or closed. */
    POSTPONED,
    NO_ROOM
  }

  /**
   * Rewrites the tables that hold the content of blobs and files, so that none of their files has a
   * row that was deleted before this call. Checkpoints keep the old files. Blocks.
   *
   * @param spareBytes how much may be written
   */
  public Purge purgeContent(long spareBytes) {
    views.acquire();
    try {
      flush();
      return open.purgeContent(spareBytes);
    } finally {
      views.release();
    }
  }

  /** The free space of the store's file system, in bytes. */
  public long usableBytes() {
    return directory.toFile().getUsableSpace();
  }

  /**
   * Writes a checkpoint (hard links where possible) into a directory that does not exist yet.
   * Called on the apply thread, so that the position is known.
   */
  public LogPosition checkpoint(Path target) {
    LogPosition position = applied;
    open.checkpoint(target);
    return position;
  }

  /**
   * Replaces the state with a checkpoint from another node. Node-local tables start empty, so their
   * owners must recompute them. The checkpoint's files are copied or linked, not consumed.
   */
  public void replaceWith(Path checkpoint) {
    try {
      replace(() -> storeLocation.replaceWith(checkpoint));
    } catch (IOException e) {
      throw new StoreException("installing the checkpoint " + checkpoint + " failed", e);
    }
  }

  /** Removes all rows: nothing is applied yet. */
  public void clear() {
    try {
      replace(storeLocation::clear);
    } catch (IOException e) {
      throw new StoreException("clearing " + directory + " failed", e);
    }
  }

  private interface FileWork {
    void run() throws IOException;
  }

  private void replace(FileWork work) throws IOException {
    views.acquireAll();
    try {
      views.showNewest();
      open.close();
      // If the following steps fail, later calls get an exception.
      use(new NoTables(directory));
      work.run();
      use(storeLocation.open());
      load();
      dropLocalRows();
    } finally {
      views.releaseAll();
    }
  }

  private void use(OpenTables tables) {
    open = tables;
    changes = new ChangeTracker();
    recent = new RowCache(tables.newest(), options.rowCacheBytes());
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    views.acquireAll();
    views.showNewest();
    flushAtEnd();
    open.close();
  }

  /** Entries that are not flushed here are replayed from the log. */
  private void flushAtEnd() {
    try {
      open.flush();
    } catch (StoreException e) {
      LOG.warn("the entries applied last are not in {}: the next start repeats them", directory, e);
    }
  }

  private void load() {
    StoreMetadata.settleFormat(open, directory);
    Rows rows = open.newest();
    applied = StoreMetadata.applied(rows);
    stateHash = StoreMetadata.hash(rows);
    writtenHash = stateHash;
    isConsistent = StoreMetadata.isConsistent(rows);
    RowCounts counted = new RowCounts();
    try (Cursor cursor = rows.scan(Table.MISSING, new byte[0], null)) {
      while (cursor.next()) {
        counted.addExisting(cursor.key());
      }
    }
    missing = counted;
  }

  private boolean isMissing(byte[] key) {
    return open.newest().get(Table.MISSING, key) != null;
  }

  private void dropLocalRows() {
    try (Cursor cursor = open.newest().scan(Table.MISSING, new byte[0], null)) {
      while (cursor.next()) {
        writeLocal(Table.MISSING, cursor.key(), null);
      }
    }
  }

  private static void requireLocal(Table table) {
    if (!table.isLocal()) {
      throw new IllegalArgumentException(
          "table " + table + " is replicated: only commands in the log change it");
    }
  }
}
