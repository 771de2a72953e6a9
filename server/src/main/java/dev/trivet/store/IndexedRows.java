package dev.trivet.store;

import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Rows whose queue tables are scanned through their {@link QueueIndex}. */
final class IndexedRows implements Rows {
  /** One state of the database, which does not change until the view is closed. */
  record State(ReadView view, long sequence) {}

  private final Rows below;
  private final Map<Table, QueueIndex> indexes;
  private final Supplier<State> states;

  /**
   * @param states opens the state that {@code below} shows at that moment. A cursor must not see
   *     later writes
   */
  IndexedRows(Rows below, Map<Table, QueueIndex> indexes, Supplier<State> states) {
    this.below = below;
    this.indexes = indexes;
    this.states = states;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    return below.get(table, key);
  }

  @Override
  public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    QueueIndex index = indexes.get(table);
    if (index == null) {
      return below.scan(table, fromInclusive, toExclusive);
    }
    State state = states.get();
    return new QueueCursor(
        state.view(), state.sequence(), table, index, fromInclusive, toExclusive);
  }

  @Override
  public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return below.scanBackward(table, fromInclusive, toExclusive);
  }
}
