package dev.trivet.chaos.workload;

import dev.trivet.chaos.history.watch.WatchStream;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Watch;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.List;

/**
 * Watches keys throughout a run. If its node was down for so long that the revisions it needs are
 * compacted, it restarts after them. Thread-safe.
 */
final class Watcher implements AutoCloseable {
  private final String name;
  private final String prefix;
  private final TrivetClient client;
  private final Revisions revisions;

  /** One for each start. Only the last still receives events. */
  private final List<WatchLog> logs = new ArrayList<>();

  /** Why the last watch ended by itself; empty while it did not. */
  private String failure = "";

  /**
   * Begins to watch.
   *
   * @param endpoints that its client knows
   * @param prefix of the keys that it watches
   */
  Watcher(String name, List<String> endpoints, String prefix, Revisions revisions) {
    this.name = name;
    this.prefix = prefix;
    this.client = WorkloadClients.connect(endpoints);
    this.revisions = revisions;
    begin();
  }

  private synchronized void begin() {
    WatchLog log = new WatchLog(name, prefix, revisions.compacted() + 1, revisions::compacted);
    logs.add(log);
    Watch watch = client.watch(log.request(), log::note);
    var _ =
        watch
            .ended()
            .whenComplete((_, thrown) -> {
              if (thrown != null) {
                ended(log, thrown.getCause() == null ? thrown : thrown.getCause());
              }
            });
  }

  private synchronized void ended(WatchLog log, Throwable thrown) {
    if (thrown instanceof TrivetException rejection
        && rejection.code() == ErrorCode.COMPACTED
        && log.isCompacted()) {
      begin();
    } else {
      failure = thrown.toString();
    }
  }

  /** Whether it has received a revision, or never will. */
  synchronized boolean hasReached(long revision) {
    return logs.getLast().hasReached(revision) || !failure.isEmpty();
  }

  /**
   * What it saw, as one stream for each start.
   *
   * @param dueRevision that the last stream must have received by now
   */
  synchronized List<WatchStream> streams(long dueRevision) {
    List<WatchStream> streams = new ArrayList<>();
    for (WatchLog log : logs) {
      boolean isLast = log.equals(logs.getLast());
      streams.add(log.stream(isLast ? dueRevision : 0, isLast ? failure : ""));
    }
    return streams;
  }

  @Override
  public void close() {
    client.close();
  }
}
