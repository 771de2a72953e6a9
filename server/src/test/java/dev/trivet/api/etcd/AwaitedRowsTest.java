package dev.trivet.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Ints;
import dev.trivet.errors.TrivetException;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import io.grpc.Context;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a long scan continues, depending on its caller. */
final class AwaitedRowsTest {
  private static final int ROWS = 5_000;

  @Test
  void aWalkEndsSoonAfterItsCallerHasGone(@TempDir Path folder) {
    try (Store store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT);
        Context.CancellableContext call = Context.current().withCancellation()) {
      Batch batch = store.begin();
      for (int i = 0; i < ROWS; i++) {
        batch.put(Table.CURRENT, Ints.toByteArray(i), new byte[1]);
      }
      store.commit(batch, new LogPosition(1, 1));
      try (ReadView view = store.view()) {
        AwaitedRows rows = new AwaitedRows(view, call);

        int counted = count(rows);
        call.cancel(null);

        assertThat(counted).isEqualTo(ROWS);
        assertThatThrownBy(() -> count(rows)).isInstanceOf(TrivetException.class);
      }
    }
  }

  private static int count(AwaitedRows rows) {
    int count = 0;
    try (Cursor cursor = rows.scan(Table.CURRENT, new byte[0], null)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }
}
