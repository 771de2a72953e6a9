package dev.trivet.store;

import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Where a store's tables are kept while they are closed. */
interface StoreLocation {
  /** Opens the tables, creating them if they do not exist. */
  OpenTables open();

  /** Replaces the closed tables with a checkpoint's content. */
  void replaceWith(Path checkpoint) throws IOException;

  /** Removes the tables; they are not open. */
  void clear() throws IOException;

  /**
   * RocksDB's files in a directory.
   *
   * @param onDamage see {@link Store#open(Path, StoreOptions, Consumer)}
   */
  record OnDisk(Path directory, StoreOptions options, Consumer<? super TrivetException> onDamage)
      implements StoreLocation {
    @Override
    public OpenTables open() {
      OpenTables tables = OpenDatabase.open(directory, options, onDamage);
      try {
        new Replacement(directory).forgetEmptied();
      } catch (IOException e) {
        tables.close();
        throw new StoreException("clearing up in " + directory + " failed", e);
      }
      return tables;
    }

    @Override
    public void replaceWith(Path checkpoint) throws IOException {
      // First, because the replacement deletes the old store.
      FormatCheck.requireReadable(checkpoint);
      new Replacement(directory).with(checkpoint);
    }

    @Override
    public void clear() throws IOException {
      new Replacement(directory).withNothing();
    }
  }
}
