package dev.trivet.store;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for tables that were closed and whose replacement could not be opened. RocksDB would
 * crash the process on access to closed tables.
 */
final class NoTables implements OpenTables {
  private final Path directory;

  NoTables(Path directory) {
    this.directory = directory;
  }

  private StoreException rejection() {
    return new StoreException(
        "the store in " + directory + " is closed, for its content could not be replaced");
  }

  @Override
  public Rows newest() {
    return new Rows() {
      @Override
      public byte @Nullable [] get(Table table, byte[] key) {
        throw rejection();
      }

      @Override
      public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
        throw rejection();
      }

      @Override
      public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
        throw rejection();
      }
    };
  }

  @Override
  public ReadView view(Runnable onClose) {
    onClose.run();
    throw rejection();
  }

  @Override
  public Writes begin() {
    throw rejection();
  }

  @Override
  public void flush() {
    throw rejection();
  }

  @Override
  public void checkpoint(Path target) {
    throw rejection();
  }

  @Override
  public void reclaim(long spareBytes) {
    throw rejection();
  }

  @Override
  public void stopReclaiming() {
    // No reclaim can be running.
  }

  @Override
  public Store.Size size() {
    throw rejection();
  }

  @Override
  public void close() {
    // Already closed.
  }
}
