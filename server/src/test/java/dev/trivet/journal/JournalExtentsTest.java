package dev.trivet.journal;

import static dev.trivet.journal.JournalMachine.append;
import static dev.trivet.journal.JournalMachine.checkpoint;
import static dev.trivet.journal.JournalMachine.entry;
import static dev.trivet.journal.JournalMachine.seal;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentGarbageCollector;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.layout.Layout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Entries that name extents. Session 1 has volume "v", with an open journal. */
final class JournalExtentsTest {
  private static final long MINUTE = 60_000;
  private static final ExtentId EXTENT = new ExtentId(0, 1);
  private static final List<ByteString> ENTRIES =
      List.of(entry(append("before")), entry(inExtent(1)), entry(append(", after")));

  private final JournalMachine machine = new JournalMachine(FeatureLevel.LARGE_DATA);
  private final JournalRecord journal;
  private final long opened;
  private Supplier<Map<ExtentId, Long>> stored = () -> Map.of(EXTENT, 1L);
  private final JournalReplay replay =
      new JournalReplay(
          command -> machine.apply(Command.newBuilder().setJournal(command)),
          new NamedExtents(machine.store, _ -> stored.get())::areStored);

  JournalExtentsTest() {
    machine.createAndMount("v", 1, /* shared= */ false);
    journal = machine.openJournal(1);
    opened = journal.getUpdatedMillis();
  }

  @Test
  void aJournalFromBelowLevelSevenHasNoTermsEvenAfterTheUpgrade() {
    JournalMachine old = new JournalMachine(FeatureLevel.LAYOUT);
    old.createAndMount("v", 1, /* shared= */ false);
    JournalRecord before = old.openJournal(1);

    old.accept(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
    old.accept(checkpoint(before, 1, append("x")));

    assertThat(requireNonNull(old.unclosed(before)).hasExtentTerms()).isFalse();
  }

  @Test
  void aCheckpointsUploadDoesNotAgeUntilTheJournalIsClosed() {
    machine.pass(100 * MINUTE);

    assertThat(machine.error(uploadedAt(opened - 45 * MINUTE - 1, 1))).isEqualTo("UPLOAD_EXPIRED");
    machine.accept(uploadedAt(opened - 45 * MINUTE, 1));
    machine.accept(seal(journal));
    machine.accept(uploadedAt(opened, 2));
    machine.accept(JournalMachine.close(current()));
    assertThat(machine.error(uploadedAt(opened, 3))).isEqualTo("UPLOAD_EXPIRED");
  }

  @Test
  void orphansAreKeptThroughAnOutageUntilTheReplayHasEnded() {
    machine.pass(600 * MINUTE);
    assertThat(machine.read(ExtentGarbageCollector::uploadsExpiredBefore))
        .isEqualTo(opened - 60 * MINUTE);

    assertThat(replayAll()).isTrue();

    assertThat(machine.content("v")).isEqualTo("before, after");
    assertThat(machine.read(ExtentGarbageCollector::uploadsExpiredBefore))
        .isEqualTo(opened + 540 * MINUTE);
  }

  @Test
  void aReplayWaitsUntilANodeHasTheExtent() {
    stored =
        () -> {
          throw ErrorCode.UNREACHABLE.exception();
        };
    assertThat(replayAll()).isFalse();
    stored = Map::of;
    assertThat(replayAll()).isFalse();
    stored = () -> Map.of(EXTENT, 2L);
    assertThat(replayAll()).as("with another size").isFalse();
    assertThat(machine.content("v")).isEqualTo("before");

    stored = () -> Map.of(EXTENT, 1L);

    assertThat(replayAll()).isTrue();
    assertThat(machine.content("v")).isEqualTo("before, after");
    assertThat(replay.incompleteCount()).isZero();
  }

  @Test
  void aForcedCloseEndsBeforeAMissingExtentAndReportsIt() {
    stored = Map::of;
    machine.accept(
        Command.newBuilder().setJournal(JournalBarrier.seal(journal, /* force= */ true)));

    assertThat(replayAll()).isTrue();

    assertThat(machine.content("v")).isEqualTo("before");
    assertThat(replay.incompleteCount()).isEqualTo(1);
  }

  @Test
  void aReplayCommandHasNoMoreSlicesThanACheckpoint() {
    machine.accept(seal(journal));

    assertThat(step(Collections.nCopies(5, entry(inExtent(256))))).isTrue();

    assertThat(replay.replayedEntryCount()).isEqualTo(2);
  }

  @Test
  void aFenceWaitsOnlyForJournalsFromBeforeItsEpoch() {
    createLayout();
    Command.Builder fence =
        Command.newBuilder().setLayout(LayoutCommand.newBuilder().setFenceEpoch(1));
    assertThat(machine.read(Journals::fenceLimit)).isEqualTo(Long.MAX_VALUE);

    machine.accept(fence);
    assertThat(machine.read(Journals::fenceLimit)).isZero();
    assertThat(replayAll()).isTrue();
    assertThat(machine.getsJournal(1)).isTrue();
    machine.accept(fence);

    assertThat(machine.content("v")).isEqualTo("before, after");
    assertThat(machine.<Boolean>read(rows -> Layout.accepts(rows, EXTENT))).isFalse();
    assertThat(current().getState()).isEqualTo(JournalRecord.State.OPEN);
  }

  @ParameterizedTest
  @CsvSource({
    "false, n1, true, 'before, after'",
    "false, n1, false, before",
    "true, n1, false, before",
    "true, n4, false, 'before, after'"
  })
  void aRecoveryEndsBeforeAnExtentThatTheSurvivorShouldHaveAndLacks(
      boolean hasLayout, String survivor, boolean isHere, String content, @TempDir Path directory)
      throws IOException {
    if (hasLayout) {
      createLayout();
    }
    try (SegmentFiles segments = SegmentFiles.open(directory, 1, () -> true)) {
      JournalHolder holder = new JournalHolder(segments, AppliedJournals.following(machine.store));
      holder.start();
      holder.append(
          JournalAppend.newBuilder()
              .setVolumeId(journal.getVolumeId())
              .setSessionId(1)
              .setEpoch(journal.getEpoch())
              .setFirst(2)
              .addAllEntries(ENTRIES)
              .build());

      var _ =
          OfflineReplay.closeAll(
              machine.machine, machine.store.applied(), segments, survivor, _ -> isHere);
    }

    assertThat(machine.unclosed(journal)).isNull();
    assertThat(machine.content("v")).isEqualTo(content);
  }

  /** Seals the journal and replays {@link #ENTRIES}. Returns whether that has closed it. */
  private boolean replayAll() {
    machine.accept(seal(journal));
    while (machine.unclosed(journal) != null) {
      if (!step(ENTRIES.subList((int) current().getApplied() - 1, ENTRIES.size()))) {
        return false;
      }
    }
    return true;
  }

  private boolean step(List<ByteString> rest) {
    return replay.step(
        current(),
        List.of(JournalTail.newBuilder().addAllEntries(rest).setIsEnd(rest.isEmpty()).build()));
  }

  private JournalRecord current() {
    return requireNonNull(machine.unclosed(journal));
  }

  private Command.Builder uploadedAt(long beganMillis, long after) {
    Command.Builder command = checkpoint(journal, after, inExtent(1));
    command.getMutateVolumeBuilder().setUploadBeganMillis(beganMillis);
    return command;
  }

  private void createLayout() {
    Command.Builder command = Command.newBuilder();
    for (int id = 1; id <= Layout.COPIES; id++) {
      command
          .getLayoutBuilder()
          .getCreateBuilder()
          .addMembersBuilder()
          .setName("n" + id)
          .setMemberId(id);
    }
    machine.accept(command);
  }

  private static Operation inExtent(int slices) {
    Operation.Builder operation = Operation.newBuilder();
    operation.getWriteBuilder().setInode(JournalMachine.FILE).setAppend(true);
    for (int i = 0; i < slices; i++) {
      operation
          .getWriteBuilder()
          .addSlicesBuilder()
          .setOffset(i)
          .setLength(1)
          .getExtentBuilder()
          .setExtentId(EXTENT.toByteString())
          .setSizeBytes(1);
    }
    return operation.build();
  }
}
