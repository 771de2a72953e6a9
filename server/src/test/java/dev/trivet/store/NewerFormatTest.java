package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Stores and snapshots in formats that this version does not read. */
final class NewerFormatTest {
  @TempDir Path folder;

  @Test
  void aSnapshotWithANewerFormatDoesNotReplaceTheStore() {
    assertRejectedAndKept(snapshot(StoreFormat.NEWEST + 1));
  }

  @Test
  void aSnapshotWithAnUnknownTableDoesNotReplaceTheStore() throws RocksDBException {
    Path snapshot = snapshot(StoreFormat.NEWEST);
    addTable(snapshot);

    assertRejectedAndKept(snapshot);
  }

  @Test
  void aSnapshotWithTheNewestFormatIsInstalledAndLeftUnchanged() {
    Path snapshot = snapshot(StoreFormat.NEWEST);
    String[] files = snapshot.toFile().list();
    try (Store store = open("target")) {
      store.replaceWith(snapshot);

      assertThat(store.applied().index()).isEqualTo(7);
    }
    assertThat(snapshot.toFile().list()).containsExactlyInAnyOrder(files);
  }

  @Test
  void aStoreWithAnUnknownTableIsTooNew() throws RocksDBException {
    open("store").close();
    addTable(folder.resolve("store"));

    assertThatThrownBy(() -> open("store"))
        .isInstanceOfSatisfying(TrivetException.class, NewerFormatTest::assertTooNew)
        .hasMessageContaining("future");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aStoreFromBeforeTheFirstReleaseIsTooOld(int format) {
    Path old = snapshot(format);

    assertThatThrownBy(() -> Store.open(old, StoreOptions.DEFAULT))
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_TOO_OLD))
        .hasMessageContaining("format " + format + ", which predates release 0.1.0");
  }

  private void assertRejectedAndKept(Path snapshot) {
    try (Store store = open("target")) {
      store.commit(store.begin(), new LogPosition(1, 1));
      store.flush();

      assertThatThrownBy(() -> store.replaceWith(snapshot))
          .isInstanceOfSatisfying(TrivetException.class, NewerFormatTest::assertTooNew);
    }
    try (Store store = open("target")) {
      assertThat(store.applied().index()).isEqualTo(1);
    }
  }

  private static void assertTooNew(TrivetException failure) {
    assertThat(failure.code()).isEqualTo(ErrorCode.DATA_TOO_NEW);
  }

  private Path snapshot(int format) {
    Path snapshot = folder.resolve("snapshot");
    try (Store source = open("source")) {
      source.commit(source.begin(), new LogPosition(1, 7));
      source.putLocal(Table.LOCAL, StoreFormat.KEY, new byte[] {(byte) format});
      var _ = source.checkpoint(snapshot);
    }
    return snapshot;
  }

  private static void addTable(Path directory) throws RocksDBException {
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    families.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY));
    families.add(new ColumnFamilyDescriptor("future".getBytes(UTF_8)));
    for (Table table : Table.values()) {
      families.add(new ColumnFamilyDescriptor(table.familyName().getBytes(UTF_8)));
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options = new DBOptions().setCreateMissingColumnFamilies(true);
        var _ = RocksDB.open(options, directory.toString(), families, handles)) {
      handles.forEach(ColumnFamilyHandle::close);
    }
  }

  private Store open(String name) {
    return Store.open(folder.resolve(name), StoreOptions.DEFAULT);
  }
}
