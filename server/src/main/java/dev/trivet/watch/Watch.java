package dev.trivet.watch;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.Event;
import dev.trivet.state.entry.Change.KeysChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** One watcher, made by {@link WatchHub#watch}. */
public final class Watch {
  private final WatchHub hub;
  private final Interest interest;
  private final Set<ByteString> keys;
  private final WatchSink sink;
  private final boolean isLate;

  /** As the watcher named it; 0 if it began at the current revision. */
  private final long requestedRevision;

  // Held while the sink is called, so that nothing comes after cancel() has returned.
  private final ReentrantLock delivery = new ReentrantLock();
  private volatile boolean isOver;
  // All wanted events before this position are delivered, and while the watch is synced, also all
  // that the hub has seen. The dispatcher writes both fields.
  private volatile WatchCursor next;
  private volatile boolean isSynced;
  // Whether the sink has received only part of a revision. Confined to the dispatcher.
  private boolean isInside;

  /**
   * @param isLate whether the start revision was already compacted when the watch was created
   */
  Watch(WatchHub hub, Interest interest, long requestedRevision, boolean isLate, WatchSink sink) {
    this.hub = hub;
    this.requestedRevision = requestedRevision;
    this.interest = interest;
    this.keys = interest.keys();
    this.next = WatchCursor.at(hub.first(requestedRevision));
    this.isLate = isLate;
    this.sink = sink;
  }

  /** Ends the watch. The sink is not called after this returns. */
  public void cancel() {
    end();
  }

  /** Signals that the sink accepts events again. Does not block. */
  public void resume() {
    hub.wake();
  }

  /** The revision up to which every wanted event has been passed to the sink. */
  public long deliveredRevision() {
    // Read in this order: a lagging watcher is marked before the hub's revision advances.
    long seen = hub.seen();
    long done = next.revision() - 1;
    return isSynced ? Math.max(seen, done) : done;
  }

  /** The first revision that is not completely delivered. */
  long next() {
    return next.revision();
  }

  WatchCursor place() {
    return next;
  }

  /** See {@link Interest#keys}. */
  Set<ByteString> keys() {
    return keys;
  }

  void markSynced() {
    isSynced = true;
  }

  /** Marks the watch as complete up to this revision. Later ones must be read from the source. */
  void markUnsynced(long seen) {
    next = later(next, WatchCursor.at(seen + 1));
    isSynced = false;
  }

  boolean isReady() {
    return sink.isReady();
  }

  void flush() {
    sink.flush();
  }

  boolean isAtRequestedStart() {
    return next.equals(WatchCursor.at(requestedRevision));
  }

  boolean isLate() {
    return isLate;
  }

  boolean isOver() {
    return isOver;
  }

  private static WatchCursor later(WatchCursor one, WatchCursor other) {
    return one.isBefore(other) ? other : one;
  }

  /** Passes the wanted events of these revisions to the sink, skipping those before the cursor. */
  void deliver(Batch batch) {
    List<KeysChanged> wanted =
        wanted(sink.wantsPrevious() ? batch.revisions() : batch.withoutPrevious());
    WatchCursor after = later(next, batch.end());
    if (wanted.isEmpty()) {
      next = after;
    } else {
      isInside = !wanted.getLast().isLast();
      tell(to -> {
        to.onEvents(wanted);
        next = after;
      });
    }
  }

  /**
   * Returns the same list instance if all of it is wanted. A sink uses that identity to detect
   * watchers that receive the same events.
   */
  private List<KeysChanged> wanted(List<KeysChanged> revisions) {
    List<KeysChanged> wanted = new ArrayList<>(revisions.size());
    int whole = 0;
    for (KeysChanged change : revisions) {
      if (next.isBefore(WatchCursor.after(change))) {
        KeysChanged part = wanted(change);
        if (!part.events().isEmpty() || isEndOfBegun(change)) {
          wanted.add(part);
          whole += part.events().size() == change.events().size() ? 1 : 0;
        }
      }
    }
    return whole == revisions.size() ? revisions : wanted;
  }

  /**
   * Whether this is the last fragment of a partly delivered revision. The sink needs it even if it
   * is empty.
   */
  private boolean isEndOfBegun(KeysChanged change) {
    return isInside && change.revision() == next.revision() && change.isLast();
  }

  /** Filters a change. Usually all of it is wanted, and it is then not copied for each watcher. */
  private KeysChanged wanted(KeysChanged change) {
    List<Event> events = change.events();
    int done = change.revision() == next.revision() ? next.sub() - change.from() : 0;
    if (done > 0) {
      return change.with(events.stream().skip(done).filter(interest::isIn).toList());
    }
    for (Event event : events) {
      if (!interest.isIn(event)) {
        return change.with(events.stream().filter(interest::isIn).toList());
      }
    }
    return change;
  }

  /** Calls the sink for the last time. */
  void end(Consumer<WatchSink> last) {
    tell(last);
    end();
  }

  private void tell(Consumer<WatchSink> message) {
    delivery.lock();
    try {
      if (!isOver) {
        message.accept(sink);
      }
    } finally {
      delivery.unlock();
    }
  }

  private void end() {
    delivery.lock();
    try {
      if (!isOver) {
        isOver = true;
        hub.leave(this);
      }
    } finally {
      delivery.unlock();
    }
  }

  int keyBytes() {
    return interest.keyBytes();
  }
}
