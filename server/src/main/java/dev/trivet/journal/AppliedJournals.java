package dev.trivet.journal;

import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.journals.Journals;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The journals as far as this node has applied the log.
 *
 * @param index the applied index
 * @param lastEpoch the highest epoch that has been opened
 * @param unclosed by epoch
 */
public record AppliedJournals(long index, long lastEpoch, Map<Long, JournalRecord> unclosed) {
  /** Null unless this epoch is open or sealed. */
  public @Nullable JournalRecord find(long volumeId, long epoch) {
    JournalRecord journal = unclosed.get(epoch);
    return journal != null && journal.getVolumeId() == volumeId ? journal : null;
  }

  public static AppliedJournals in(Rows rows) {
    return new AppliedJournals(
        Store.appliedIn(rows).index(),
        Counter.JOURNAL_EPOCH.in(rows),
        Journals.unclosed(rows).stream()
            .collect(Collectors.toUnmodifiableMap(JournalRecord::getEpoch, journal -> journal)));
  }

  /** Reads the store only after it has applied another entry. Thread-safe, and never goes back. */
  public static Supplier<AppliedJournals> following(Store store) {
    AtomicReference<AppliedJournals> latest =
        new AtomicReference<>(new AppliedJournals(-1, 0, Map.of()));
    return () -> {
      AppliedJournals known = latest.get();
      if (known.index() >= store.applied().index()) {
        return known;
      }
      try (ReadView view = store.view()) {
        return latest.accumulateAndGet(
            in(view), (one, other) -> one.index() >= other.index() ? one : other);
      }
    };
  }
}
