package dev.trivet.watch;

import dev.trivet.state.entry.Change.KeysChanged;
import java.util.List;

/** The events of past revisions, as this node has applied them. */
public interface EventSource {
  /**
   * Reads consecutive, complete revisions from {@code fromRevision} on, until they hold {@code
   * maxEvents} events, and at least one if any exists. Only a revision that is too large to read at
   * once is split into fragments, and a fragment that is not its last one ends the list.
   *
   * @param fromSub the number of events of {@code fromRevision} to skip
   * @return empty if {@code fromRevision} is a future revision; if it is in a gap, the revisions
   *     after that
   * @throws dev.trivet.errors.TrivetException COMPACTED if {@code fromRevision} is below {@link
   *     #compactedRevision}
   */
  List<KeysChanged> read(long fromRevision, int fromSub, int maxEvents);

  /** As {@link dev.trivet.state.keys.RevisionGaps#endOf}. */
  long endOfGap(long revision);

  /** The oldest revision that can be read. */
  long compactedRevision();

  /** The newest revision that can be read; everything up to it is applied. */
  long currentRevision();
}
