package dev.trivet.watch;

import dev.trivet.state.entry.Change.KeysChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A bounded queue between the apply thread and the dispatcher; neither ever blocks. A change that
 * does not fit is dropped, and only its revision is recorded.
 */
final class Feed {
  private static final long MAX_BYTES = 16 << 20;

  private final ConcurrentLinkedQueue<KeysChanged> changes = new ConcurrentLinkedQueue<>();
  private final AtomicInteger events = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private final int maxEvents;
  private volatile long lostRevision;

  Feed(int maxEvents) {
    this.maxEvents = maxEvents;
  }

  void offer(KeysChanged change) {
    int size = change.events().size();
    long weight = RevisionCache.size(change);
    // Other threads can only decrease both counters, so the check needs no lock.
    if (events.get() + size > maxEvents || bytes.get() + weight > MAX_BYTES) {
      lostRevision = change.revision();
    } else {
      events.addAndGet(size);
      bytes.addAndGet(weight);
      changes.add(change);
    }
  }

  /** Marks the changes up to a revision as dropped. They can be read from the store. */
  void skip(long revision) {
    lostRevision = revision;
  }

  /**
   * Takes consecutive revisions until they hold {@code maxEvents} events, and at least one if any
   * is queued.
   */
  List<KeysChanged> poll(int maxEvents) {
    List<KeysChanged> taken = new ArrayList<>();
    int sum = 0;
    long weight = 0;
    for (KeysChanged change = changes.peek();
        change != null && sum < maxEvents && follows(taken, change);
        change = changes.peek()) {
      taken.add(change);
      sum += change.events().size();
      weight += RevisionCache.size(change);
      changes.remove();
    }
    events.addAndGet(-sum);
    bytes.addAndGet(-weight);
    return taken;
  }

  private static boolean follows(List<KeysChanged> taken, KeysChanged change) {
    return taken.isEmpty() || change.revision() == taken.getLast().revision() + 1;
  }

  /** The newest dropped revision. Changes that were accepted before it are already in the queue. */
  long lostRevision() {
    return lostRevision;
  }
}
