package dev.trivet.state;

import dev.trivet.store.Cursor;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.Table;

/** Counts the rows of a table. */
final class RowCounts {
  private RowCounts() {}

  static int count(Store store, Table table) {
    try (ReadView view = store.view()) {
      return count(view, table);
    }
  }

  static int count(ReadView view, Table table) {
    int count = 0;
    try (Cursor cursor = view.scan(table, new byte[0], null)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }
}
