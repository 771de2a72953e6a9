package dev.trivet.node;

import dev.trivet.duties.Duty;
import dev.trivet.duties.Schedule;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.keys.KeyQueries;
import dev.trivet.state.keys.RevisionGaps;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the key history, and on the leader compacts what is beyond the retention.
 *
 * <p>Revisions have no timestamps, so every node samples the current one on its monotonic clock. A
 * new leader therefore continues at once, and a node that lags or has restarted only keeps more.
 * The command is that of a client's compaction, which every release applies.
 */
final class AutoCompaction {
  private static final Logger LOG = LoggerFactory.getLogger(AutoCompaction.class);
  private static final int SAMPLES_PER_PERIOD = 24;
  private static final long REVISION_MODE_MILLIS = Duration.ofMinutes(5).toMillis();
  private static final long PROPOSAL_SECONDS = 10;

  /** A history of this length is worth searching for skipped revisions. */
  private static final long MAX_WITHOUT_GAP = 100_000;

  /** Root exists whenever authentication is on. */
  private static final Principal ROOT = Principal.newBuilder().setUser("root").build();

  private final CommandLog log;
  private final Store store;
  private final KeyRetention retention;
  private final Duty duty =
      Duty.named("auto-compaction", Schedule.every(Duration.ofSeconds(1)))
          .running(() -> round(TimeUnit.NANOSECONDS.toMillis(System.nanoTime())));

  /** The oldest first, and none older than one period. Confined to the duty's thread. */
  private final Deque<Sample> samples = new ArrayDeque<>();

  /** The revision to compact at. Confined to the duty's thread. */
  private long dueRevision;

  private volatile long historyRevisions;
  private volatile long historyBytes;

  private record Sample(long millis, long revision) {}

  AutoCompaction(CommandLog log, Store store, KeyRetention retention) {
    this.log = log;
    this.store = store;
    this.retention = retention;
  }

  Duty duty() {
    return duty;
  }

  /** Thread-safe. */
  void addTo(ObserveNodeResponse.Builder report) {
    report
        .setHasAutoCompaction(!(retention instanceof KeyRetention.All))
        .setKeyHistoryRevisions(historyRevisions)
        .setKeyHistoryBytes(historyBytes);
  }

  void round(long nowMillis) throws InterruptedException, ExecutionException, TimeoutException {
    long revision;
    long compacted;
    boolean isReadOnly;
    try (ReadView view = store.view()) {
      revision = Counter.REVISION.in(view);
      compacted = Counter.COMPACTED_REVISION.in(view);
      if (revision - compacted < MAX_WITHOUT_GAP) {
        historyRevisions = Math.max(0, revision - compacted);
      } else {
        historyRevisions = RevisionGaps.countKept(view);
      }
      isReadOnly = Counter.CORRUPT_ALARMS.in(view) > 0 || StandbyState.isActive(view);
    }
    historyBytes = KeyQueries.historyBytes(store, compacted);
    advance(new Sample(nowMillis, revision));
    // Revision 1 is the empty store, which has no history. Apply would reject the other cases.
    if (dueRevision > Math.max(1, compacted)
        && dueRevision <= revision
        && !isReadOnly
        && log.leadership().isSelf()) {
      compact();
    }
  }

  private void advance(Sample now) {
    switch (retention) {
      case KeyRetention.All _ -> {}
      case KeyRetention.Period(Duration length) -> {
        if (isSampleDue(now, length.toMillis() / SAMPLES_PER_PERIOD)) {
          samples.addLast(now);
        }
        while (!samples.isEmpty() && now.millis - samples.getFirst().millis >= length.toMillis()) {
          dueRevision = samples.removeFirst().revision;
        }
      }
      case KeyRetention.Revisions(long count) -> {
        if (isSampleDue(now, REVISION_MODE_MILLIS)) {
          samples.clear();
          samples.addLast(now);
          dueRevision = now.revision - count;
        }
      }
    }
  }

  private boolean isSampleDue(Sample now, long intervalMillis) {
    return samples.isEmpty() || now.millis - samples.getLast().millis >= intervalMillis;
  }

  private void compact() throws InterruptedException, ExecutionException, TimeoutException {
    Command command =
        Command.newBuilder()
            .setCompact(CompactionRequest.newBuilder().setRevision(dueRevision))
            .setAskedBy(ROOT)
            .build();
    // A client may have compacted further meanwhile.
    if (!log.propose(command).get(PROPOSAL_SECONDS, TimeUnit.SECONDS).outcome().hasRefusal()) {
      LOG.info("compacted the key history before revision {}", dueRevision);
    }
  }
}
