package dev.trivet.store;

import java.nio.file.Path;

/**
 * The tables of a {@link Store} while they are open. A seam for simulations, whose tables are in
 * memory and lose at a crash what was not flushed.
 *
 * <p>Failures are {@link StoreException}s.
 */
interface OpenTables extends AutoCloseable {
  /** Reads of the newest committed rows. */
  Rows newest();

  /**
   * Returns an immutable view of the committed rows.
   *
   * @param onClose run once when the view is closed
   */
  ReadView view(Runnable onClose);

  /** Begins writes that become visible together. */
  Writes begin();

  /** Makes all committed writes durable. */
  void flush();

  /** Writes the committed rows durably into a directory that does not exist yet. */
  void checkpoint(Path target);

  /**
   * Reclaims the space of deleted and overwritten rows, table by table.
   *
   * @param spareBytes how much may be written before old files are deleted; tables that need more
   *     are skipped
   */
  void reclaim(long spareBytes);

  /** See {@link Store#purgeContent}. Tables without files have nothing to do. */
  default Store.Purge purgeContent(long spareBytes) {
    return Store.Purge.DONE;
  }

  /** Cancels a running {@link #reclaim} and all later ones, before the tables are closed. */
  void stopReclaiming();

  Store.Size size();

  /** An estimate of what a range of rows takes in files; 0 if there are no files. */
  default long fileBytes(Table table, byte[] from, byte[] toExclusive) {
    return 0;
  }

  /** See {@link Store#mostTombstonesVisited}. Tables without files have no tombstones. */
  default long mostTombstonesVisited() {
    return 0;
  }

  @Override
  void close();

  /** Writes to any tables that become visible atomically. Not thread-safe. */
  interface Writes extends AutoCloseable {
    void put(Table table, byte[] key, byte[] value);

    void delete(Table table, byte[] key);

    void commit();

    @Override
    void close();
  }
}
