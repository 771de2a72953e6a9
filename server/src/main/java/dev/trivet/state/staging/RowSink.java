package dev.trivet.state.staging;

import dev.trivet.store.Table;

/** Receives rows in the form in which the store has them. */
public interface RowSink {
  void put(Table table, byte[] key, byte[] value);
}
