package dev.trivet.journal;

import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.StateMachine;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.state.volumes.Mutations;
import dev.trivet.state.volumes.VolumeGarbageCollector;
import dev.trivet.state.volumes.index.IndexUpdater;
import dev.trivet.store.Batch;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Closes all journals from the segments of one stopped node, for {@code trivet cluster recover}.
 * Each mount keeps a prefix of its entries, which may lack those that only other nodes had.
 *
 * <p>The prefix ends before an entry whose extent this node should hold and does not. An extent of
 * another partition becomes missing, as the committed ones do, until its holders rejoin.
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
   * @param self this node's name
   * @param isHere whether this node has an extent's file
   * @return the last position that was used
   */
  public static LogPosition closeAll(
      StateMachine state,
      LogPosition last,
      Segments segments,
      String self,
      Predicate<ExtentId> isHere)
      throws IOException {
    OfflineReplay replay = new OfflineReplay(state, last);
    Predicate<ExtentId> isExpected = isHere.or(id -> replay.belongsToOthers(id, self));
    // Sizes are not read, because a read may set a damaged file aside, and this may be a dry run.
    replay.closeAll(
        segments,
        new NamedExtents(
            state.store(),
            ids -> ids.stream().filter(isExpected).collect(Collectors.toMap(id -> id, _ -> 0L))));
    return replay.last;
  }

  private void closeAll(Segments segments, NamedExtents extents) throws IOException {
    Supplier<AppliedJournals> applied = AppliedJournals.following(state.store());
    JournalHolder holder = new JournalHolder(segments, applied);
    holder.startOffline();
    JournalReplay replay = new JournalReplay(this::apply, extents::areStored);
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

  private boolean belongsToOthers(ExtentId id, String self) {
    try (ReadView view = state.store().view()) {
      Partition partition = Layout.partitionIn(view, id.partition());
      return partition != null && !partition.holders().contains(self);
    }
  }

  /** Does a step of the leader's background work, which a replay may be waiting for. */
  private void sweep() {
    Batch rows = state.store().begin();
    IndexUpdater index = IndexUpdater.of(rows);
    VolumeGarbageCollector.step(
        new EntryContext(rows, nextPosition(), 0), Mutations.MAX_OPERATIONS);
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
