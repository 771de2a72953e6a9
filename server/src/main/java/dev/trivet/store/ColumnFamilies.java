package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The column families of an open database, one for each table.
 *
 * <p>RocksDB cannot open a database with a family that it was not told about. So a table that an
 * older release does not know gets its family at its first write, which the feature level delays
 * until no downgrade is possible. Until then the table reads as empty. A view from before that
 * write may find the family, but its snapshot hides the rows.
 *
 * <p>Thread-safe.
 */
final class ColumnFamilies implements AutoCloseable {
  private final RocksDB database;
  private final Map<Table, ColumnFamilyOptions> options;

  /**
   * Keeps a family from being created during a flush, which would miss it and could persist an
   * applied index without that family's rows.
   */
  private final ReentrantLock creation = new ReentrantLock();

  /** Replaced, never changed. */
  private volatile Map<Table, ColumnFamilyHandle> handles;

  private ColumnFamilies(
      RocksDB database,
      Map<Table, ColumnFamilyOptions> options,
      Map<Table, ColumnFamilyHandle> handles) {
    this.database = database;
    this.options = options;
    this.handles = handles;
  }

  /** Opens the database in a directory. The caller closes {@link #database} after this. */
  static ColumnFamilies open(
      Path directory,
      DBOptions databaseOptions,
      ColumnFamilyOptions defaultFamily,
      Map<Table, ColumnFamilyOptions> options)
      throws RocksDBException {
    Set<String> existing = namesIn(directory);
    List<Table> tables =
        options.keySet().stream()
            .filter(table -> !table.isCreatedOnWrite() || existing.contains(table.familyName()))
            .toList();
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, defaultFamily));
    tables.forEach(table -> descriptors.add(descriptor(table, options)));
    List<ColumnFamilyHandle> opened = new ArrayList<>();
    RocksDB database = RocksDB.open(databaseOptions, directory.toString(), descriptors, opened);
    Map<Table, ColumnFamilyHandle> handles = new EnumMap<>(Table.class);
    for (int i = 0; i < tables.size(); i++) {
      handles.put(tables.get(i), opened.get(i + 1));
    }
    return new ColumnFamilies(database, options, handles);
  }

  /** Empty if there is no database or it cannot be read; opening it then reports why. */
  static Set<String> namesIn(Path directory) {
    Set<String> names = new HashSet<>();
    try (Options listing = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(listing, directory.toString())) {
        names.add(new String(name, UTF_8));
      }
    } catch (RocksDBException _) {
      return Set.of();
    }
    return Set.copyOf(names);
  }

  RocksDB database() {
    return database;
  }

  /** Null if the table was never written. */
  @Nullable ColumnFamilyHandle find(Table table) {
    return handles.get(table);
  }

  ColumnFamilyHandle findOrCreate(Table table) throws RocksDBException {
    ColumnFamilyHandle handle = find(table);
    return handle == null ? create(table) : handle;
  }

  /** The families that exist now, in the order of {@link Table}. */
  Map<Table, ColumnFamilyHandle> existing() {
    return Collections.unmodifiableMap(handles);
  }

  /** Flushes all families atomically. */
  void flush(FlushOptions flushOptions) throws RocksDBException {
    creation.lock();
    try {
      database.flush(flushOptions, List.copyOf(handles.values()));
    } finally {
      creation.unlock();
    }
  }

  @Override
  public void close() {
    handles.values().forEach(ColumnFamilyHandle::close);
  }

  private ColumnFamilyHandle create(Table table) throws RocksDBException {
    creation.lock();
    try {
      ColumnFamilyHandle handle = find(table);
      if (handle == null) {
        handle = database.createColumnFamily(descriptor(table, options));
        Map<Table, ColumnFamilyHandle> extended = new EnumMap<>(handles);
        extended.put(table, handle);
        handles = extended;
      }
      return handle;
    } finally {
      creation.unlock();
    }
  }

  private static ColumnFamilyDescriptor descriptor(
      Table table, Map<Table, ColumnFamilyOptions> options) {
    return new ColumnFamilyDescriptor(table.familyName().getBytes(UTF_8), options.get(table));
  }
}
