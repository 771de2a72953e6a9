package dev.trivet.node;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.journal.AppliedJournals;
import dev.trivet.journal.HolderService;
import dev.trivet.journal.JournalHolder;
import dev.trivet.journal.JournalRecovery;
import dev.trivet.journal.NamedExtents;
import dev.trivet.journal.Segments;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.replicate.server.Replica;
import dev.trivet.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;

/** Wires a node's part in the replicated journal, and runs its periodic work. */
public final class JournalDuties implements AutoCloseable {
  /** How late the leader may notice a seal. */
  private static final Duration ROUND = Duration.ofMillis(100);

  private final Replica replica;
  private final Segments segments;
  private final Supplier<AppliedJournals> applied;
  private final JournalHolder holder;
  private final HolderService service;
  private final JournalRecovery recovery;
  private final Duty duty =
      Duty.named("journals", Schedule.timeCritical(ROUND))
          .logging(DutyEvents.failingAs(getMarker("JournalDuties.repair-failed")))
          .running(this::round);

  public JournalDuties(
      Replica replica, Store store, PeerNetwork peers, Segments segments, ExtentStorage extents) {
    this(replica, store, peers, segments, new NamedExtents(store, extents::sizes));
  }

  private JournalDuties(
      Replica replica, Store store, PeerNetwork peers, Segments segments, NamedExtents extents) {
    this.replica = replica;
    this.segments = segments;
    this.applied = AppliedJournals.following(store);
    this.holder = new JournalHolder(segments, applied);
    this.service = new HolderService(holder, applied, replica);
    this.recovery = new JournalRecovery(replica, peers, applied, service, extents);
  }

  public HolderService service() {
    return service;
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  private void round() throws IOException {
    if (replica.leadership().isSelf() && !applied.get().unclosed().isEmpty()) {
      recovery.round(replica.clock().millis(), replica.voters());
    }
    try {
      if (!segments.isIntact()) {
        // Does not wait for the first request, whose journal would count as damaged too.
        service.catchUp();
      }
    } catch (IOException e) {
      // A disk that is full may need the trim first.
      tidy();
      throw e;
    }
    tidy();
  }

  private void tidy() {
    holder.trim();
    if (segments.manifest().getDamagedEpoch() != 0) {
      sealDamaged();
    }
  }

  /** This node cannot help to close these journals, and a busy mount would keep one for days. */
  private void sealDamaged() {
    for (JournalRecord journal : applied.get().unclosed().values()) {
      if (journal.getState() == JournalRecord.State.OPEN
          && journal.getEpoch() <= segments.manifest().getDamagedEpoch()) {
        var _ =
            JournalBarrier.await(
                replica.propose(
                    Command.newBuilder()
                        .setJournal(JournalBarrier.seal(journal, /* force= */ false))
                        .build()));
      }
    }
  }

  /** See {@link JournalHolder#beginWipe}. */
  void beginWipe() throws IOException {
    if (segments.manifest().getCount() > 0) {
      service.catchUp();
    }
    holder.beginWipe();
  }

  /** See {@link JournalHolder#wipe}. */
  boolean wipe() throws IOException {
    return holder.wipe();
  }

  void addMetrics(MetricsPage page) {
    page.counter(
        "trivet_journal_appends_total",
        "Journal appends that this node has synced.",
        holder.appendCount());
    page.counter(
        "trivet_journal_replayed_entries_total",
        "Journal entries that this node has replayed as the leader.",
        recovery.replay().replayedEntryCount());
    page.counter(
        "trivet_journal_incomplete_total",
        "Journals that this node has closed although entries may be lost.",
        recovery.replay().incompleteCount());
  }

  @Override
  public void close() {
    duty.close();
    recovery.close();
  }
}
