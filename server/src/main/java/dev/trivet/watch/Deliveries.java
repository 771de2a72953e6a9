package dev.trivet.watch;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes batches to watchers, and flushes their sinks in groups. Confined to the dispatcher. */
final class Deliveries {
  /** The maximum number of sinks with buffered events, because each may hold its own copy. */
  static final int MAX_UNFLUSHED = 512;

  private static final Logger LOG = LoggerFactory.getLogger(WatchHub.class);

  /** The watchers that were given the current batch; their sinks may still be buffering it. */
  private final List<Watch> served = new ArrayList<>();

  void flush() {
    served.forEach(Watch::flush);
    served.clear();
  }

  void deliver(Watch watch, Batch batch) {
    if (served.size() == MAX_UNFLUSHED) {
      flush();
    }
    if (watch.isReady()) {
      served.add(watch);
      try {
        watch.deliver(batch);
      } catch (RuntimeException e) {
        // One broken stream must not affect the others.
        LOG.warn("cancelling a watch whose sink failed at revision {}", watch.next(), e);
        watch.cancel();
      }
    }
  }
}
