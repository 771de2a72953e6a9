package dev.trivet.journal;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.log.Outcome;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * When the leader next works on a sealed journal that is stuck at an entry. Losing this state only
 * starts the waits again. Thread-safe.
 */
final class RecoveryDelays {
  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** Covers servers that boot one after another. */
  private static final long ABSENT_HOLDER_NANOS = TimeUnit.SECONDS.toNanos(60);

  private record Backoff(long sinceNanos, long nanos) {}

  private final LongSupplier nanoTime;
  private final Map<JournalPosition, Backoff> overQuota = new ConcurrentHashMap<>();
  private final Map<JournalPosition, Long> doubtedNanos = new ConcurrentHashMap<>();

  RecoveryDelays(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Forgets the journals that have moved on or are closed. */
  void retain(Collection<JournalRecord> unclosed) {
    List<JournalPosition> positions = unclosed.stream().map(JournalReplay::positionOf).toList();
    overQuota.keySet().retainAll(positions);
    doubtedNanos.keySet().retainAll(positions);
  }

  /** Doubles the backoff if a command's single entry did not fit in the quota. */
  void noteOutcome(JournalCommand command, Outcome outcome) {
    if (command.getReplay().getEntriesCount() == 1
        && outcome.getRefusal().getCode().equals(ErrorCode.QUOTA_EXCEEDED.name())) {
      long now = nanoTime.getAsLong();
      overQuota.merge(
          command.getReplay().getPosition(),
          new Backoff(now, FIRST_BACKOFF_NANOS),
          (last, _) -> new Backoff(now, Math.min(2 * last.nanos(), MAX_BACKOFF_NANOS)));
    }
  }

  boolean isBackingOff(JournalRecord journal) {
    Backoff backoff = overQuota.get(JournalReplay.positionOf(journal));
    return backoff != null
        && !journal.getIsForced()
        && nanoTime.getAsLong() - backoff.sinceNanos() < backoff.nanos();
  }

  /** Cuts a tail to its first entry while that is known not to fit. */
  JournalTail worthReplaying(JournalRecord journal, JournalTail tail) {
    return tail.getEntriesCount() > 1 && overQuota.containsKey(JournalReplay.positionOf(journal))
        ? JournalTail.newBuilder().addEntries(tail.getEntries(0)).build()
        : tail;
  }

  /** Whether the close depends on a record being torn that an absent holder may have intact. */
  static boolean isDoubtful(JournalRecord journal, List<JournalTail> tails) {
    return !JournalReplay.hasEntries(tails)
        && JournalReplay.isAtEnd(journal, tails)
        && !JournalReplay.isAtEnd(
            journal, tails.stream().filter(tail -> !tail.getIsTorn()).toList())
        && tails.stream().filter(JournalTail::getIsEnd).count() < journal.getHoldersCount();
  }

  /** Whether a doubtful close still waits. The first call starts the wait. */
  boolean awaitsAbsentHolder(JournalRecord journal) {
    long now = nanoTime.getAsLong();
    return !journal.getIsForced()
        && now - doubtedNanos.computeIfAbsent(JournalReplay.positionOf(journal), _ -> now)
            < ABSENT_HOLDER_NANOS;
  }
}
