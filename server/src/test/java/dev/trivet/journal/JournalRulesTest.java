package dev.trivet.journal;

import static dev.trivet.journal.JournalMachine.TTL_MILLIS;
import static dev.trivet.journal.JournalMachine.append;
import static dev.trivet.journal.JournalMachine.checkpoint;
import static dev.trivet.journal.JournalMachine.close;
import static dev.trivet.journal.JournalMachine.entry;
import static dev.trivet.journal.JournalMachine.mount;
import static dev.trivet.journal.JournalMachine.mutation;
import static dev.trivet.journal.JournalMachine.replay;
import static dev.trivet.journal.JournalMachine.seal;
import static dev.trivet.journal.JournalMachine.sealAll;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RenewSession;
import dev.trivet.proto.log.RequestId;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.proto.volumes.SnapshotSchedule;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.layers.SnapshotTable;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The state machine's rules for journals. Session 1 has volume "v", with an open journal. */
final class JournalRulesTest {
  private static final ByteString FSYNCED = entry(append("fsynced"));

  private final JournalMachine machine = new JournalMachine(FeatureLevel.REPLICATED_JOURNAL);
  private final JournalRecord journal;

  JournalRulesTest() {
    machine.createAndMount("v", 1, /* shared= */ false);
    machine.accept(snapshot("empty", "v"));
    journal = machine.openJournal(1);
  }

  @Test
  void aCheckpointAndAReplayOfTheSameEntryApplyItOnce() {
    machine.accept(seal(journal));

    machine.accept(replay(journal, append("a")));
    machine.accept(replay(journal, append("a")));
    assertThat(machine.error(checkpoint(journal, 1, append("a"), append("b"))))
        .isEqualTo("PRECONDITION_FAILED");
    JournalRecord learnt = machine.accept(checkpoint(journal, 1)).getMutate().getJournal();
    machine.accept(checkpoint(journal, learnt.getApplied(), append("b")));
    machine.accept(replay(learnt, append("b")));

    assertThat(machine.content("v")).isEqualTo("ab");
  }

  @Test
  void commandsForAnotherStateOrEpochHaveNoEffect() {
    JournalRecord other = journal.toBuilder().setEpoch(journal.getEpoch() + 1).build();

    assertNoEffect(
        replay(journal, append("a")),
        close(journal),
        seal(other),
        checkpoint(other, 1, append("a")));
    machine.accept(seal(journal));
    assertNoEffect(
        replay(other, append("a")), close(other), close(journal.toBuilder().setApplied(2).build()));
    machine.recover(journal);
    assertNoEffect(replay(journal, append("a")), seal(journal));
  }

  @Test
  void aRejectedCheckpointDoesNotAdvanceTheJournal() {
    Command.Builder backwards = checkpoint(journal, 1, append("a"));
    backwards.getMutateVolumeBuilder().getCheckpointBuilder().setLast(0);

    assertNoEffect(backwards, checkpoint(journal, 1, append("a"), Operation.getDefaultInstance()));
  }

  @Test
  void anExpiredSessionIsFencedButKeepsItsUnlinkedFilesUntilTheClose() {
    Unlink.Builder unlink =
        Unlink.newBuilder().setParent(1).setName(ByteString.copyFromUtf8("file")).setKeepOpen(true);
    machine.accept(checkpoint(journal, 1, Operation.newBuilder().setUnlink(unlink).build()));

    machine.pass(TTL_MILLIS);
    machine.elect();
    machine.pass(1);

    assertThat(machine.error(checkpoint(journal, 2, append("late")))).isEqualTo("SESSION_EXPIRED");
    assertThat(
            machine.error(
                Command.newBuilder().setRenewSession(RenewSession.newBuilder().setSessionId(1))))
        .isEqualTo("SESSION_EXPIRED");
    machine.accept(replay(requireNonNull(machine.unclosed(journal)), append("a")));
    assertThat(machine.content("v")).isEqualTo("a");

    machine.accept(close(journal));
    machine.pass(1);

    VolumeRecord volume = machine.read(rows -> VolumeView.requireVolume(rows, "v"));
    assertThat(volume.getSessionId()).isZero();
    assertThat(volume.getInodeCount()).isEqualTo(1);
    boolean hasRow = machine.read(rows -> !Journals.all(rows, volume.getId()).isEmpty());
    assertThat(hasRow).isFalse();
  }

  @Test
  void anUnmountWaitsForTheClose() {
    acceptAfterReplay(
        Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(1)));

    machine.accept(mount("v", 2));
    assertThat(machine.content("v")).isEqualTo("fsynced");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void theNextMountWaitsForTheCloseEvenWithTheSameId(long session) {
    machine.pass(TTL_MILLIS);

    acceptAfterReplay(mount("v", session));

    assertThat(machine.content("v")).isEqualTo("fsynced");
    assertThat(machine.error(checkpoint(journal, 2, append("late")))).isNotEmpty();
  }

  @Test
  void aRollbackSavesWhatWasFsynced() {
    machine.pass(TTL_MILLIS);

    Outcome outcome =
        acceptAfterReplay(
            Command.newBuilder()
                .setVolumeSnapshot(
                    SnapshotCommand.newBuilder()
                        .setRollback(RollbackVolume.newBuilder().setVolume("v").setName("empty"))));

    assertThat(machine.content("v@" + outcome.getVolumeSnapshots().getSnapshots(0).getName()))
        .isEqualTo("fsynced");
  }

  @Test
  void aVolumeInTheTrashHasWhatWasFsynced() {
    machine.pass(TTL_MILLIS);

    acceptAfterReplay(Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName("v")));
    machine.accept(
        Command.newBuilder().setUndeleteVolume(UndeleteVolume.newBuilder().setName("v")));

    assertThat(machine.content("v")).isEqualTo("fsynced");
  }

  @Test
  void aNumberedSnapshotThatWaitedIsTakenOnceWithTheSameNumber() {
    Command.Builder numbered =
        snapshot("s", "v")
            .setRequest(
                RequestId.newBuilder().setClient(ByteString.copyFrom(new byte[16])).setSequence(1));

    Outcome outcome = acceptAfterReplay(numbered);

    assertThat(machine.apply(numbered)).isEqualTo(outcome);
    assertThat(machine.content("v@s")).isEqualTo("fsynced");
  }

  @Test
  void aNumberedMutationOfAnotherProcessFollowsTheReplayOnce() {
    Command.Builder numbered = mutation(1, append("!"));
    numbered.getMutateVolumeBuilder().setSequence(1);

    acceptAfterReplay(numbered);
    machine.accept(numbered);

    assertThat(machine.content("v")).isEqualTo("fsynced!");
  }

  @ParameterizedTest
  @ValueSource(strings = {"v", "v@now"})
  void aCloneHasWhatWasFsynced(String source) {
    acceptAfterReplay(cloneOf(source));

    assertThat(machine.content("clone")).isEqualTo("fsynced");
  }

  @Test
  void aMountOfThePresentStateHasWhatWasFsynced() {
    SessionRecord session = acceptAfterReplay(mount("v@now", 2)).getSession();

    assertThat(machine.content(rows -> VolumeView.of(rows, session))).isEqualTo("fsynced");
  }

  @Test
  void usersOfAnExistingSnapshotLeaveTheJournalOpen() {
    machine.accept(cloneOf("v@empty"));
    machine.accept(mount("v@empty", 2));
    machine.accept(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(2)));

    assertThat(machine.unclosed(journal)).isEqualTo(journal);
  }

  @Test
  void aSnapshotOfTwoVolumesKeepsTheFirstClosedWhileItWaitsForTheSecond() {
    machine.createAndMount("w", 2, /* shared= */ false);
    JournalRecord first = machine.openJournal(2);
    Command.Builder both = snapshot("s", "v", "w");
    assertThat(machine.waits(both)).isTrue();
    machine.recover(first);
    machine.pass(Journals.PAUSE_MILLIS);

    acceptAfterReplay(both);

    assertThat(machine.getsJournal(2)).isFalse();
    machine.pass(Journals.PAUSE_MILLIS);
    assertThat(machine.getsJournal(2)).isTrue();
  }

  @Test
  void aScheduledSnapshotHasWhatWasFsynced() {
    machine.accept(
        Command.newBuilder()
            .setUpdateVolume(
                UpdateVolume.newBuilder()
                    .setName("v")
                    .setSnapshotSchedule(SnapshotSchedule.newBuilder().setHourly(2))));

    machine.pass(3_600_000);
    machine.recover(journal, FSYNCED);
    assertThat(machine.getsJournal(1)).isFalse();
    machine.pass(Journals.PAUSE_MILLIS - 1);

    List<VolumeSnapshot> snapshots =
        machine.read(rows -> SnapshotTable.named(rows, journal.getVolumeId()));
    assertThat(snapshots)
        .filteredOn(each -> !each.getName().equals("empty"))
        .map(each -> machine.content("v@" + each.getName()))
        .containsExactly("fsynced");
  }

  @Test
  void aSharedVolumeHasAJournalOnlyWhileItsMountIsAlone() {
    machine.createAndMount("shared", 2, /* shared= */ true);
    assertThat(machine.getsJournal(2)).isFalse();
    machine.accept(
        Command.newBuilder()
            .setUpdateMount(
                MountUpdate.newBuilder()
                    .setSessionId(2)
                    .setAcknowledged(1)
                    .setSequence(1)
                    .setAlone(true)));
    JournalRecord alone = machine.openJournal(2);

    machine.accept(mount("shared", 3));
    assertThat(machine.waits(mutation(3, append("!")))).isTrue();
    machine.recover(alone, FSYNCED);
    machine.accept(
        Command.newBuilder()
            .setUpdateMount(
                MountUpdate.newBuilder().setSessionId(2).setSequence(2).setAlone(false)));
    machine.accept(mutation(3, append("!")));
    machine.pass(Journals.PAUSE_MILLIS);

    assertThat(machine.content("shared")).isEqualTo("fsynced!");
    assertThat(machine.getsJournal(2)).isFalse();
  }

  @Test
  void theSixtyFifthMountCommitsWithoutAJournalUntilOneIsClosed() {
    for (long session = 2; session <= 65; session++) {
      machine.createAndMount("v" + session, session, /* shared= */ false);
      assertThat(machine.openJournal(session).getEpoch()).isEqualTo(session <= 64 ? session : 0);
    }

    machine.accept(seal(journal));
    assertThat(machine.getsJournal(65)).isFalse();
    machine.recover(journal);
    assertThat(machine.getsJournal(65)).isTrue();
  }

  @Test
  void votersThatWereReadBeforeAllJournalsWereSealedGetNone() {
    Command.Builder outdated = machine.askForJournal(1);

    machine.accept(sealAll());
    machine.recover(journal);

    assertThat(machine.getsJournal(1)).isFalse();
    machine.pass(Journals.PAUSE_MILLIS);
    assertThat(machine.accept(outdated).getMutate().hasJournal()).isFalse();
    assertThat(machine.getsJournal(1)).isTrue();
  }

  @Test
  void aTailWithTooManyOperationsForOneCommandIsReplayedInParts() {
    ByteString large = entry(Collections.nCopies(100, append("x")).toArray(Operation[]::new));
    machine.accept(seal(journal));

    assertThat(machine.recover(journal, large, large, large).incompleteCount()).isZero();
    assertThat(machine.content("v")).hasSize(300);
  }

  @Test
  void aReplayBeyondTheQuotaWaitsUntilThatIsRaised() {
    ByteString large = entry(append("x".repeat(60_000)));
    UpdateVolume.Builder update = UpdateVolume.newBuilder().setName("v");
    machine.accept(Command.newBuilder().setUpdateVolume(update.setQuotaBytes(10_000)));
    machine.accept(seal(journal));
    JournalReplay replay =
        new JournalReplay(
            command -> machine.apply(Command.newBuilder().setJournal(command)), _ -> true);

    assertThat(replay.step(journal, List.of(JournalTail.newBuilder().addEntries(large).build())))
        .isFalse();
    machine.accept(Command.newBuilder().setUpdateVolume(update.setQuotaBytes(0)));
    machine.recover(journal, large);

    assertThat(machine.content("v")).hasSize(60_000);
  }

  static List<ByteString> invalidEntries() {
    Operation.Builder inExtent = append("x").toBuilder();
    inExtent
        .getWriteBuilder()
        .getSlicesBuilder(0)
        .getExtentBuilder()
        .setExtentId(new ExtentId(1, 1).toByteString());
    Operation.Builder ofNoFile = append("x").toBuilder();
    ofNoFile.getWriteBuilder().setInode(99);
    ByteString unknownOperation = ByteString.fromHex("0a03b83e01");
    return List.of(
        ByteString.fromHex("ff"),
        unknownOperation,
        entry(inExtent.build()),
        entry(append("half"), ofNoFile.build()));
  }

  @ParameterizedTest
  @MethodSource("invalidEntries")
  void aReplayEndsBeforeAnInvalidEntryAndReportsIt(ByteString invalid) {
    machine.accept(seal(journal));

    JournalReplay replay = machine.recover(journal, FSYNCED, invalid, entry(append("later")));

    assertThat(machine.content("v")).isEqualTo("fsynced");
    assertThat(replay.incompleteCount()).isEqualTo(1);
  }

  /** The command must wait until the journal, which has one more entry, is closed. */
  private Outcome acceptAfterReplay(Command.Builder command) {
    assertThat(machine.waits(command)).isTrue();
    assertThat(machine.waits(command)).as("while the journal is sealed").isTrue();
    machine.recover(journal, FSYNCED);
    return machine.accept(command);
  }

  private void assertNoEffect(Command.Builder... commands) {
    long hash = machine.hash();
    for (Command.Builder command : commands) {
      machine.apply(command);
      assertThat(machine.hash()).as("%s", command).isEqualTo(hash);
    }
  }

  private static Command.Builder snapshot(String name, String... volumes) {
    return Command.newBuilder()
        .setVolumeSnapshot(
            SnapshotCommand.newBuilder()
                .setCreate(
                    CreateSnapshot.newBuilder().setName(name).addAllVolumes(List.of(volumes))));
  }

  private static Command.Builder cloneOf(String source) {
    return Command.newBuilder()
        .setCreateVolume(CreateVolume.newBuilder().setName("clone").setFrom(source));
  }
}
