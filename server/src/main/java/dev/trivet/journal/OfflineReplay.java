package dev.trivet.journal;

import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.StateMachine;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.Mutations;
import dev.trivet.state.volumes.Sweep;
import dev.trivet.state.volumes.index.IndexUpdater;
import dev.trivet.store.Batch;
import dev.trivet.store.LogPosition;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/**
 * Closes all journals from the segments of one stopped node, for {@code trivet cluster recover}.
 * Each volume gets a prefix of its entries, which may lack those that only other nodes had.
 */
public final class OfflineReplay {
  private final StateMachine state;
  private LogPosition last;

  private OfflineReplay(StateMachine state, LogPosition last) {
    this.state = state;
    this.last = last;
  }

  /**
   * Applies further entries to the store, which are in no log.
   *
   * @param last the position of the log's last entry
   * @return the last position that was used
   */
  public static LogPosition closeAll(StateMachine state, LogPosition last, Segments segments)
      throws IOException {
    OfflineReplay replay = new OfflineReplay(state, last);
    replay.closeAll(segments);
    return replay.last;
  }

  private void closeAll(Segments segments) throws IOException {
    Supplier<AppliedJournals> applied = AppliedJournals.following(state.store());
    JournalHolder holder = new JournalHolder(segments, applied);
    holder.startOffline();
    JournalReplay replay = new JournalReplay(this::apply);
    for (JournalRecord found : applied.get().unclosed().values()) {
      var _ = apply(JournalBarrier.seal(found, /* force= */ true));
      boolean isHolder = found.getHoldersList().contains(segments.manifest().getMemberId());
      JournalRecord journal;
      while ((journal = applied.get().find(found.getVolumeId(), found.getEpoch())) != null) {
        if (!replay.step(
            journal,
            isHolder ? List.of(holder.tail(JournalReplay.positionOf(journal))) : List.of())) {
          sweep();
        }
      }
    }
  }

  /** Does a step of the leader's background work, which a replay may be waiting for. */
  private void sweep() {
    Batch rows = state.store().begin();
    IndexUpdater index = IndexUpdater.of(rows);
    Sweep.step(new EntryContext(rows, nextPosition(), 0), Mutations.MAX_OPERATIONS);
    index.flush();
    state.store().commit(rows, last);
  }

  private Outcome apply(JournalCommand command) {
    return state
        .apply(nextPosition(), 0, List.of(Command.newBuilder().setJournal(command).build()))
        .outcomes()
        .getFirst();
  }

  private LogPosition nextPosition() {
    last = new LogPosition(last.term(), last.index() + 1);
    return last;
  }
}
