package dev.trivet.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MissingCountsTest {
  private static final byte[] VALUE = {1};

  @TempDir Path folder;

  @Test
  void theCountsMatchTheRowsAfterInterleavedWritesARestartAndASnapshot() {
    Random random = new Random(1);
    try (Store store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT)) {
      for (int index = 0; index < 300; index++) {
        Batch batch = store.begin();
        batch.put(Table.MISSING, key(random), VALUE);
        batch.delete(Table.MISSING, key(random));
        store.putLocal(Table.MISSING, key(random), VALUE);
        store.deleteLocal(Table.MISSING, key(random));
        store.commit(batch, new LogPosition(1, index));
        assertThat(store.missingRows(200)).isEqualTo(scan(store));
      }
    }
    try (Store store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT)) {
      assertThat(store.missingRows(200)).isPositive().isEqualTo(scan(store));
      var _ = store.checkpoint(folder.resolve("checkpoint"));
      store.replaceWith(folder.resolve("checkpoint"));
      assertThat(store.missingRows(200)).isZero();
    }
  }

  private static byte[] key(Random random) {
    return new byte[] {(byte) (199 + random.nextInt(2)), (byte) random.nextInt(8)};
  }

  private static long scan(Store store) {
    long count = 0;
    try (ReadView view = store.view();
        Cursor cursor = view.scan(Table.MISSING, new byte[] {(byte) 200}, null)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }
}
