package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An entry that writes more than fits into memory. */
@Timeout(60)
@Tag("system")
final class EntryInPartsTest {
  private static final int KEYS = 40;

  /** So little that each row is a part. */
  private static final StoreOptions TINY = new StoreOptions(1 << 20, 1 << 20, 16, 1 << 10, 0);

  @TempDir Path folder;

  @Test
  void nobodySeesAPartOfIt() {
    try (Store store = open()) {
      write(store, 1);
      long hash = store.stateHash();
      Batch batch = store.begin();
      writePart(batch, 2);

      assertThat(versions(store)).containsOnly(1);
      assertThat(store.stateHash()).isEqualTo(hash);
      assertThat(batch.get(Table.CURRENT, key(0))).isEqualTo(new byte[] {2});

      try (ReadView before = store.view()) {
        store.commit(batch, new LogPosition(1, 2));

        assertThat(versions(before)).containsOnly(1);
      }
      assertThat(versions(store)).containsOnly(2);
      try (ReadView view = store.view()) {
        assertThat(store.stateHash()).isEqualTo(MemoryDisk.hashOf(view)).isNotEqualTo(hash);
      }
    }
  }

  @Test
  void aConcurrentReaderSeesOnlyCompleteEntries() throws InterruptedException {
    try (Store store = open()) {
      write(store, 1);
      AtomicBoolean isOver = new AtomicBoolean();
      List<List<Integer>> torn = new ArrayList<>();
      Thread reader =
          Thread.ofPlatform()
              .start(() -> {
                while (!isOver.get()) {
                  List<Integer> seen = versions(store);
                  if (seen.size() != KEYS || seen.stream().distinct().count() != 1) {
                    torn.add(seen);
                  }
                }
              });

      for (int entry = 2; entry < 120; entry++) {
        write(store, entry);
      }

      isOver.set(true);
      reader.join();
      assertThat(torn).isEmpty();
    }
  }

  @Test
  void halfOfOneIsKnownAtTheNextStart() {
    try (Store store = open()) {
      write(store, 1);
      writePart(store.begin(), 2);
      store.flush();
    }

    try (Store store = open()) {
      assertThat(store.isConsistent()).isFalse();

      store.clear();

      assertThat(store.isConsistent()).isTrue();
      assertThat(store.applied()).isEqualTo(LogPosition.NONE);
      assertThat(store.stateHash()).isZero();
      assertThat(versions(store)).isEmpty();
    }
  }

  @Test
  void aRollbackUndoesThePartsSinceTheSavepoint() {
    try (Store store = open()) {
      write(store, 1);
      Batch batch = store.begin();
      batch.put(Table.HISTORY, key(0), new byte[0]);
      writePart(batch, 2);
      batch.savepoint();
      writePart(batch, 3);
      batch.delete(Table.HISTORY, key(0));
      batch.delete(Table.CURRENT, key(0));
      batch.insert(Table.CURRENT, key(KEYS), new byte[] {3});
      writePart(batch, 4);

      batch.rollback();
      store.commit(batch, new LogPosition(1, 2));

      assertThat(versions(store)).hasSize(KEYS).containsOnly(2);
      try (ReadView view = store.view()) {
        assertThat(view.get(Table.HISTORY, key(0))).isEmpty();
        assertThat(store.stateHash()).isEqualTo(MemoryDisk.hashOf(view));
      }
    }
  }

  @Test
  void noUndoLogOutlivesItsEntry() {
    try (Store store = open()) {
      Batch batch = store.begin();
      batch.savepoint();
      writePart(batch, 1);
      store.commit(batch, new LogPosition(1, 1));

      try (ReadView view = store.view();
          Cursor undo = view.scan(Table.LOCAL, "undo".getBytes(UTF_8), null)) {
        assertThat(undo.next()).isFalse();
      }
    }
  }

  /** Each ends at another moment of what RocksDB writes to disk by itself. */
  @RepeatedTest(40)
  void aWholeOneLeavesAWholeStore() {
    try (Store store = open()) {
      write(store, 1);
    }

    try (Store store = open()) {
      assertThat(store.isConsistent()).isTrue();
      assertThat(versions(store)).containsOnly(1);
    }
  }

  private Store open() {
    return Store.open(folder.resolve("store"), TINY);
  }

  private static void write(Store store, int version) {
    Batch batch = store.begin();
    writePart(batch, version);
    store.commit(batch, new LogPosition(1, version));
  }

  private static void writePart(Batch batch, int version) {
    for (int i = 0; i < KEYS; i++) {
      batch.put(Table.CURRENT, key(i), new byte[] {(byte) version});
      batch.relieve();
    }
  }

  private static List<Integer> versions(Store store) {
    try (ReadView view = store.view()) {
      return versions(view);
    }
  }

  private static List<Integer> versions(ReadView view) {
    List<Integer> versions = new ArrayList<>();
    try (Cursor cursor = view.scan(Table.CURRENT, new byte[0], null)) {
      while (cursor.next()) {
        versions.add((int) cursor.value()[0]);
      }
    }
    return versions;
  }

  private static byte[] key(int number) {
    return "k%03d".formatted(number).getBytes(UTF_8);
  }
}
