package dev.trivet.state.volumes.layers;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Cursor;
import dev.trivet.store.ForwardingCursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * Limits the saved rows that one command's cursors pass in an unfinished clone. To find one row,
 * such a cursor may have to skip any number that the clone has deleted or that its origin has added
 * since. A finished clone has none to skip, so the command only has to wait.
 */
final class SavedRowLimit implements Rows {
  /** Part of the log's format. */
  private static final int MAX_ROWS = 16_384;

  private final Rows store;
  private int rows;

  SavedRowLimit(Rows store) {
    this.store = store;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    return store.get(table, key);
  }

  @Override
  public Cursor scan(Table table, byte[] from, byte @Nullable [] to) {
    return limited(table, store.scan(table, from, to));
  }

  @Override
  public Cursor scanBackward(Table table, byte[] from, byte @Nullable [] to) {
    return limited(table, store.scanBackward(table, from, to));
  }

  private Cursor limited(Table table, Cursor cursor) {
    if (table != Table.SAVED_ROW) {
      return cursor;
    }

    return new ForwardingCursor(cursor) {
      @Override
      public boolean next() {
        boolean hasRow = super.next();
        if (hasRow && ++rows > MAX_ROWS) {
          throw ErrorCode.TOO_MANY_REQUESTS.exception("the clone is still copying its metadata");
        }
        return hasRow;
      }
    };
  }
}
