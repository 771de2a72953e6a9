package dev.trivet.watch;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.state.entry.Change.KeysChanged;
import dev.trivet.state.keys.RevisionGaps;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The watchers that lag behind the feed. They catch up from the recent revisions or the event
 * source. Confined to the dispatcher.
 */
final class UnsyncedWatches {
  private static final Logger LOG = LoggerFactory.getLogger(WatchHub.class);

  private final List<Watch> unsynced = new ArrayList<>();
  private final EventSource source;
  private final RevisionCache recent;
  private final Deliveries deliveries;

  UnsyncedWatches(EventSource source, RevisionCache recent, Deliveries deliveries) {
    this.source = source;
    this.recent = recent;
    this.deliveries = deliveries;
  }

  void add(Watch watch) {
    unsynced.add(watch);
  }

  void removeEnded() {
    unsynced.removeIf(Watch::isOver);
  }

  /**
   * Delivers one batch to each watcher that is ready. Returns true if there is more to do.
   *
   * @param seen the revision that the synced watchers have reached
   * @param onSynced takes over each watcher that has reached it too
   */
  boolean catchUp(long seen, Consumer<Watch> onSynced) {
    if (unsynced.isEmpty()) {
      return false;
    }
    List<Watch> ready =
        unsynced.stream()
            .filter(Watch::isReady)
            .sorted(Comparator.comparing(Watch::place))
            .toList();
    Batch batch = null;
    boolean hasMore = false;
    for (Watch watch : ready) {
      // Earlier watchers in this round may have filled its stream.
      if (!watch.isReady()) {
        continue;
      }
      // Watchers are sorted: the batch that served the last one often serves the next.
      if (batch == null || !watch.place().isBefore(batch.end())) {
        deliveries.flush();
        batch = read(watch, seen);
      }
      if (batch != null) {
        deliveries.deliver(watch, batch);
      }
      hasMore |= !watch.isOver();
    }
    deliveries.flush();
    for (Watch watch : unsynced) {
      if (watch.next() > seen) {
        onSynced.accept(watch);
      }
    }
    unsynced.removeIf(watch -> watch.next() > seen);
    return hasMore && !unsynced.isEmpty();
  }

  /** Returns null if the watch has ended, or has passed a gap. */
  private @Nullable Batch read(Watch watch, long seen) {
    try {
      WatchCursor watchCursor = watch.place();
      List<KeysChanged> batch =
          // The cache may still hold compacted history, which must no longer be delivered.
          watchCursor.sub() > 0 || watchCursor.revision() <= source.compactedRevision()
              ? List.of()
              : recent.from(watchCursor.revision(), WatchHub.BATCH_EVENTS);
      if (batch.isEmpty()) {
        batch = source.read(watchCursor.revision(), watchCursor.sub(), WatchHub.BATCH_EVENTS);
      }
      if (batch.isEmpty()
          || watchCursor.isBefore(
              new WatchCursor(batch.getFirst().revision(), batch.getFirst().from()))) {
        passGap(watch, seen);
        return null;
      }
      return new Batch(batch);
    } catch (RuntimeException e) {
      if (e instanceof TrivetException rejection && rejection.code() == ErrorCode.COMPACTED) {
        endCompacted(watch);
      } else {
        // End only this watch: reads for the others may succeed.
        LOG.error("a watch failed at revision {}", watch.next(), e);
        watch.end(sink -> sink.onFailed(ErrorCode.INTERNAL.exception(e.toString(), e)));
      }
      return null;
    }
  }

  /** A watcher that starts in a gap may have seen a lost revision, and must read the keys again. */
  private void passGap(Watch watch, long seen) {
    long end = source.endOfGap(watch.next());
    long length = end + 1 - watch.next();
    if (watch.isAtRequestedStart() && length > 1) {
      watch.end(sink -> sink.onCompacted(end));
    } else if (length >= (watch.isAtRequestedStart() ? 1 : RevisionGaps.MIN_LENGTH)) {
      watch.markUnsynced(end);
    } else {
      // Continuing would skip events.
      throw ErrorCode.INTERNAL.exception(
          "revision " + watch.next() + " cannot be read though " + seen + " is applied");
    }
  }

  void endCompacted(Watch watch) {
    long compacted = source.compactedRevision();
    watch.end(sink -> sink.onCompacted(compacted));
  }
}
