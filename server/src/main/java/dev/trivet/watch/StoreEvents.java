package dev.trivet.watch;

import dev.trivet.state.entry.Change.KeysChanged;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.keys.EventLog;
import dev.trivet.state.keys.RevisionGaps;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.List;

/** Reads events from the store. Each call uses its own view. Thread-safe. */
public final class StoreEvents implements EventSource {
  private final Store store;

  public StoreEvents(Store store) {
    this.store = store;
  }

  @Override
  public List<KeysChanged> read(long fromRevision, int fromSub, int maxEvents) {
    try (ReadView view = store.view()) {
      return EventLog.read(view, fromRevision, fromSub, maxEvents);
    }
  }

  @Override
  public long endOfGap(long revision) {
    try (ReadView view = store.view()) {
      return RevisionGaps.endOf(view, revision);
    }
  }

  @Override
  public long compactedRevision() {
    try (ReadView view = store.view()) {
      return Counter.COMPACTED_REVISION.in(view);
    }
  }

  @Override
  public long currentRevision() {
    try (ReadView view = store.view()) {
      return Counter.REVISION.in(view);
    }
  }
}
