package dev.trivet.watch;

import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.state.entry.Change.KeysChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Caches the last revisions that the dispatcher saw, for watchers that lag slightly. Many lag at
 * once when a stream is briefly full, and reading from the store would delay them further. Confined
 * to the dispatcher.
 *
 * <p>Invariant: the revisions are consecutive. The cache is cleared after a dropped revision.
 */
final class RevisionCache {
  private static final long MAX_BYTES = 4 << 20;

  /** The memory overhead of an event. */
  private static final int EVENT_BYTES = 200;

  private final TreeMap<Long, KeysChanged> revisions = new TreeMap<>();
  private long bytes;

  void add(Batch batch) {
    if (!revisions.isEmpty() && batch.first() != revisions.lastKey() + 1) {
      clear();
    }
    for (KeysChanged change : batch.revisions()) {
      revisions.put(change.revision(), change);
      bytes += size(change);
    }
    while (bytes > MAX_BYTES) {
      bytes -= size(revisions.pollFirstEntry().getValue());
    }
  }

  void clear() {
    revisions.clear();
    bytes = 0;
  }

  /**
   * The revisions from this one on, until they hold {@code maxEvents} events, and at least one.
   * Empty if the first one is not cached.
   */
  List<KeysChanged> from(long revision, int maxEvents) {
    List<KeysChanged> found = new ArrayList<>();
    if (revisions.containsKey(revision)) {
      int sum = 0;
      for (Map.Entry<Long, KeysChanged> entry : revisions.tailMap(revision).entrySet()) {
        if (sum >= maxEvents) {
          break;
        }
        found.add(entry.getValue());
        sum += entry.getValue().events().size();
      }
    }
    return found;
  }

  /** The approximate memory size of a change. */
  static long size(KeysChanged change) {
    long sum = EVENT_BYTES;
    for (Event event : change.events()) {
      sum += EVENT_BYTES + size(event.getKv()) + size(event.getPrevKv());
    }
    return sum;
  }

  private static long size(KeyValue version) {
    return (long) version.getKey().size() + version.getValue().size();
  }
}
