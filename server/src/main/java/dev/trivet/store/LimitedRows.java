package dev.trivet.store;

import dev.trivet.errors.TrivetException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Rows whose cursors together pass only so many rows of some tables. For one command. */
public final class LimitedRows implements Rows {
  private final Rows store;
  private final Predicate<Table> isCounted;
  private final Supplier<TrivetException> rejection;
  private int rowsLeft;

  /**
   * @param rejection what a cursor throws beyond the limit
   */
  public LimitedRows(
      Rows store, Predicate<Table> isCounted, int maxRows, Supplier<TrivetException> rejection) {
    this.store = store;
    this.isCounted = isCounted;
    this.rowsLeft = maxRows;
    this.rejection = rejection;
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
    if (!isCounted.test(table)) {
      return cursor;
    }
    return new ForwardingCursor(cursor) {
      @Override
      public boolean next() {
        boolean hasRow = super.next();
        if (hasRow && --rowsLeft < 0) {
          throw rejection.get();
        }
        return hasRow;
      }
    };
  }
}
