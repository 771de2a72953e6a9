package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What checkpoints leave behind. */
final class SmallSstCompactorTest {
  private static final int CHECKPOINTS = 300;

  @TempDir Path folder;

  @Test
  void rowsThatCountUpDoNotLeaveAFileForEachCheckpoint() throws IOException {
    Path store = folder.resolve("store");
    long linked = 0;
    for (int entry = 0; entry < CHECKPOINTS; ) {
      try (Store opened = Store.open(store, StoreOptions.DEFAULT)) {
        for (int i = 0; i < CHECKPOINTS / 3; i++, entry++) {
          write(opened, entry);
          Path checkpoint = folder.resolve("checkpoint" + entry);
          opened.checkpoint(checkpoint);
          linked = tableFiles(checkpoint);
        }
      }
    }

    assertThat(linked).isLessThan(CHECKPOINTS / 3);
    try (Store opened = Store.open(store, StoreOptions.DEFAULT);
        ReadView view = opened.view()) {
      for (int entry = 0; entry < CHECKPOINTS; entry++) {
        assertThat(view.get(Table.CURRENT, key(entry))).isEqualTo(value(entry));
      }
    }
  }

  @Test
  void oneFileOfDeletionsIsEnoughToFreeInlineValues() {
    byte[] value = new byte[10_000];
    new Random(1).nextBytes(value);
    try (Store store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT)) {
      Batch puts = store.begin();
      IntStream.range(0, 300).forEach(row -> puts.put(Table.INLINE, key(row), value));
      store.commit(puts, new LogPosition(1, 1));
      store.reclaim();
      assertThat(store.size().total()).isGreaterThan(3_000_000);
      Batch deletions = store.begin();
      IntStream.range(0, 300).forEach(row -> deletions.delete(Table.INLINE, key(row)));
      store.commit(deletions, new LogPosition(1, 2));

      store.checkpoint(folder.resolve("checkpoint"));

      await().until(() -> store.size().total() < 1_000_000);
    }
  }

  private static void write(Store store, int entry) {
    Batch batch = store.begin();
    batch.put(Table.CURRENT, key(entry), value(entry));
    batch.put(Table.REVISIONS, key(entry), value(entry));
    store.commit(batch, new LogPosition(1, entry));
  }

  private static byte[] key(int entry) {
    return "%06d".formatted(entry).getBytes(UTF_8);
  }

  private static byte[] value(int entry) {
    byte[] value = new byte[1000];
    new Random(entry).nextBytes(value);
    return value;
  }

  private static long tableFiles(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(".sst")).count();
    }
  }
}
