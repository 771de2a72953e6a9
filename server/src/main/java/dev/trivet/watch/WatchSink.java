package dev.trivet.watch;

import dev.trivet.errors.TrivetException;
import dev.trivet.state.entry.Change.KeysChanged;
import java.util.List;

/**
 * Receives a watcher's events. Called only on the dispatcher thread, so it must not wait for its
 * client. It may wait briefly for the node's response memory.
 */
public interface WatchSink {
  /**
   * Whether the sink accepts events now. When this changes from false to true, {@link Watch#resume}
   * must be called.
   */
  boolean isReady();

  /** Whether events include the previous value, if there was one. The result must not change. */
  boolean wantsPrevious();

  /**
   * Delivers complete revisions in order, with only the wanted events; none is empty. A revision
   * that is too large to read at once comes in fragments, of which the last may be empty if another
   * preceded it.
   */
  void onEvents(List<KeysChanged> revisions);

  /**
   * Sends the events that were buffered to be combined with other watchers' events of the same
   * revisions. Follows {@link #onEvents} even if the watch has ended in between.
   */
  default void flush() {}

  /** The watch has ended because it lags behind this oldest readable revision. */
  void onCompacted(long compactedRevision);

  /** The watch has ended because the events could not be read. */
  void onFailed(TrivetException failure);
}
