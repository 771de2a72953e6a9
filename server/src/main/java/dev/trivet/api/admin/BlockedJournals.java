package dev.trivet.api.admin;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.CloseJournalRequest;
import dev.trivet.proto.api.CloseJournalResponse;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Finds sealed journals that the leader cannot close, and closes one when an operator accepts the
 * loss. Thread-safe.
 */
final class BlockedJournals {
  /** Long enough for several attempts of the leader. */
  private static final Duration BLOCKED_AFTER = Duration.ofSeconds(15);

  private final CommandLog log;
  private final Store store;

  /** By epoch. The seal's own time would mislead a node that lags or whose clock differs. */
  private Map<Long, Long> firstSeenNanos = Map.of();

  BlockedJournals(CommandLog log, Store store) {
    this.log = log;
    this.store = store;
  }

  /**
   * The volumes whose journal has stayed sealed since a much earlier call. The verdict's metrics
   * cause a call every few seconds.
   */
  synchronized List<VolumeRecord> volumes(Rows rows) {
    long now = System.nanoTime();
    Map<Long, Long> sealed = new HashMap<>();
    List<VolumeRecord> blocked = new ArrayList<>();
    for (JournalRecord journal : Journals.unclosed(rows)) {
      if (journal.getState() == JournalRecord.State.SEALED) {
        long since = firstSeenNanos.getOrDefault(journal.getEpoch(), now);
        sealed.put(journal.getEpoch(), since);
        if (now - since > BLOCKED_AFTER.toNanos()) {
          blocked.add(Objects.requireNonNull(VolumeQueries.volume(rows, journal.getVolumeId())));
        }
      }
    }
    firstSeenNanos = sealed;
    return blocked.stream().distinct().toList();
  }

  /** Blocks until the volume's sealed journals are closed. */
  CloseJournalResponse close(CloseJournalRequest request) {
    Calls.await(log.readBarrier());
    List<JournalRecord> sealed;
    try (ReadView view = store.view()) {
      sealed =
          Journals.allUnclosed(view, VolumeView.requireVolume(view, request.getVolume()).getId())
              .stream()
              .filter(journal -> journal.getState() == JournalRecord.State.SEALED)
              .toList();
    }
    if (sealed.isEmpty()) {
      return CloseJournalResponse.getDefaultInstance();
    }
    if (!request.getAcceptLoss()) {
      throw ErrorCode.PRECONDITION_FAILED.exception(
          "the journal of volume "
              + request.getVolume()
              + " is waiting for intact copies or for room in the quota,"
              + " and closing it now can lose the last fsyncs; nothing was changed");
    }
    for (JournalRecord journal : sealed) {
      Command force =
          Command.newBuilder().setJournal(JournalBarrier.seal(journal, /* force= */ true)).build();
      var _ = Calls.accepted(Calls.await(log.propose(force)));
    }
    try {
      new JournalBarrier(log, store).close(sealed);
    } catch (TrivetException e) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("the leader is still closing the journal", e);
    }
    return CloseJournalResponse.newBuilder().setClosed(true).build();
  }
}
