package dev.trivet.journal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class RecoveryDelaysTest {
  private static final JournalRecord JOURNAL =
      JournalRecord.newBuilder().setEpoch(1).addAllHolders(List.of(1L, 2L, 3L)).build();
  private static final JournalRecord FORCED = JOURNAL.toBuilder().setIsForced(true).build();
  private static final JournalTail END = JournalTail.newBuilder().setIsEnd(true).build();
  private static final JournalTail TORN = END.toBuilder().setIsTorn(true).build();

  private final AtomicLong nanos = new AtomicLong();
  private final RecoveryDelays delays = new RecoveryDelays(nanos::get);

  @Test
  void aJournalBeyondItsQuotaCostsFewAndSmallCommands() {
    List<Integer> sizes = new ArrayList<>();
    Outcome rejected = EntryContext.reject(ErrorCode.QUOTA_EXCEEDED);
    JournalReplay replay =
        new JournalReplay(
            command -> {
              sizes.add(command.getReplay().getEntriesCount());
              delays.noteOutcome(command, rejected);
              return rejected;
            },
            _ -> true);
    JournalTail tail =
        JournalTail.newBuilder().addAllEntries(Collections.nCopies(4, ByteString.EMPTY)).build();

    for (int round = 0; round < 300; round++) {
      nanos.addAndGet(Duration.ofMillis(100).toNanos());
      delays.retain(List.of(JOURNAL));
      if (!delays.isBackingOff(JOURNAL)) {
        assertThat(replay.step(JOURNAL, List.of(delays.worthReplaying(JOURNAL, tail)))).isFalse();
      }
    }

    assertThat(sizes).containsExactly(4, 2, 1, 1, 1, 1, 1, 1, 1);
    assertThat(delays.isBackingOff(FORCED)).isFalse();
    assertThat(delays.isBackingOff(JOURNAL.toBuilder().setApplied(1).build())).isFalse();
  }

  @Test
  void aCloseThatDependsOnATornRecordWaitsAMinuteForTheThirdHolder() {
    assertThat(RecoveryDelays.isDoubtful(JOURNAL, List.of(END, END))).isFalse();
    assertThat(RecoveryDelays.isDoubtful(JOURNAL, List.of(TORN, TORN, END))).isFalse();
    assertThat(
            RecoveryDelays.isDoubtful(
                JOURNAL, List.of(TORN, END, JournalTail.getDefaultInstance())))
        .isTrue();

    assertThat(delays.awaitsAbsentHolder(JOURNAL)).isTrue();
    assertThat(delays.awaitsAbsentHolder(FORCED)).isFalse();
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    assertThat(delays.awaitsAbsentHolder(JOURNAL)).isFalse();
  }
}
