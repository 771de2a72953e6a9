package dev.trivet.state;

import static dev.trivet.state.DelegatedVolume.A;
import static dev.trivet.state.DelegatedVolume.B;
import static dev.trivet.state.DelegatedVolume.FILE;
import static dev.trivet.state.DelegatedVolume.ROOT;
import static dev.trivet.state.DelegatedVolume.append;
import static dev.trivet.state.DelegatedVolume.command;
import static dev.trivet.state.DelegatedVolume.giveBack;
import static dev.trivet.state.DelegatedVolume.mutation;
import static dev.trivet.state.DelegatedVolume.opening;
import static dev.trivet.state.DelegatedVolume.owned;
import static dev.trivet.state.DelegatedVolume.parse;
import static dev.trivet.state.DelegatedVolume.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentGarbageCollector;
import dev.trivet.journal.AppliedJournals;
import dev.trivet.journal.JournalHolder;
import dev.trivet.journal.OfflineReplay;
import dev.trivet.journal.SegmentFiles;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.sharing.Delegations;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Owners that die or do not respond, and the journals of several mounts. */
final class DelegationFailuresTest {
  private final DelegatedVolume volume = new DelegatedVolume();

  DelegationFailuresTest() {
    volume.own(A, FILE);
  }

  @Test
  void aLapsedOwnerKeepsItsInodesUntilOneIsRecalled() {
    volume.pass(10, B);
    assertThat(volume.status(B).getMountCount()).isEqualTo(2);

    volume.recallFor(B, "inode: 2");

    assertThat(volume.found(B, "inode: 2").hasAttributes()).isTrue();
    volume.assertRejected(mutation(A, owned(append(FILE))), ErrorCode.SESSION_EXPIRED);
  }

  @Test
  void aMountWithReadAccessGetsPastADeadOwner() {
    volume.accept(command("close_session { session_id: 2 }"));
    List.of(
            "add_user { name: 'root' }",
            "add_role { name: 'root' }",
            "grant_role { user: 'root' role: 'root' }",
            "add_user { name: 'reader' }",
            "add_role { name: 'r' }",
            "grant_role { user: 'reader' role: 'r' }",
            "grant_storage { role: 'r' permission { kind: VOLUME name: 'v' } }",
            "update_volume { name: 'v' owner: 'root' }")
        .forEach(text -> volume.accept(command(text)));
    volume.pass(10);
    volume.accept(command("auth_enable {}"));
    Principal reader =
        Principal.newBuilder().setUser("reader").setAuthRevision(Long.MAX_VALUE).build();
    assertThat(volume.accept(opening(3, true).setAskedBy(reader)).getSession().getIsReadOnly())
        .isTrue();

    volume.accept(volume.update(3, "recall: 2").setAskedBy(reader));

    assertThat(volume.found(3, "inode: 2").hasAttributes()).isTrue();
    assertThat(volume.status(3).getMayOwn()).isFalse();
  }

  @Test
  void aDeadOwnersInodesAreFreeOnlyAfterItsJournalIsReplayed() {
    JournalRecord journal = openJournal(A);
    volume.recallFor(B, "inode: 2");

    volume.pass(6, B);

    volume.assertRejected(renewal(A), ErrorCode.SESSION_EXPIRED);
    volume.assertRejected(mutation(B, append(FILE)), ErrorCode.INODE_DELEGATED);
    volume.change(B, "make_node { parent: 1 name: 'unrelated' }");
    assertThat(volume.status(B).getSeenByOthers()).isEqualTo(volume.feed(B).getPosition());
    replayAndClose(journal, owned(append(FILE)));
    assertThat(volume.found(B, "inode: 2").getAttributes().getSizeBytes()).isOne();
  }

  @Test
  void anOwnerThatIgnoresARecallIsFencedAfterItsLease() {
    volume.recallFor(B, "inode: 2");

    volume.pass(Delegations.MAX_LATE_RENEWALS + 4, A, B);
    assertThat(volume.status(B).getMountCount()).isEqualTo(2);
    volume.pass(2, A, B);

    assertThat(volume.found(B, "inode: 2").hasAttributes()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mutate_volume { session_id: 1 operations { write { inode: 2 } is_delegated: true } }",
        "update_mount { session_id: 1 return_state: RETURN_STATE_STALLED }"
      })
  void anOwnerThatIsSlowOrStalledIsNotFenced(String progress) {
    volume.recallFor(B, "inode: 2");

    for (int i = 0; i < 4; i++) {
      volume.pass(20, A, B);
      volume.accept(command(progress));
    }

    assertThat(volume.status(A).getRecalledList()).containsExactly(FILE);
  }

  @Test
  void aReadFailsWhileTheOwnerIsStalled() {
    volume.recallFor(B, "inode: 2");

    volume.accept(volume.update(A, "return_state: RETURN_STATE_STALLED"));

    assertThatThrownBy(() -> volume.read(B, "inode: 2")).hasMessageContaining("no space");
    volume.change(A, owned(append(FILE)));
    assertThat(volume.read(B, "inode: 2")).isEqualTo(new SharedRead.Blocked(null));
  }

  @Test
  void nothingIsGrantedThatALapsedMountCouldNotDecline() {
    volume.offer(A, "inodes: 1");
    volume.accept(
        command(
            "renew_session { session_id: 2 lease { millis: 5000 is_resumable: true } can_delegate: true }"));

    volume.pass(6, A);

    assertThat(volume.status(A).getSeenByOthers()).isEqualTo(volume.feed(A).getPosition());
    assertThat(volume.claim(A)).isEmpty();
    assertThat(volume.offer(A, "inodes: 1")).isEmpty();
  }

  @Test
  void aCloneWaitsForTheJournalsOfAllMountsAndRecallsNothing() {
    volume.own(B, ROOT);
    JournalRecord ofA = openJournal(A);
    JournalRecord ofB = openJournal(B);
    Command.Builder clone = command("create_volume { name: 'copy' from: 'v' }");

    assertThat(Journals.isWaiting(volume.apply(clone))).isTrue();
    replayAndClose(ofA, owned(append(FILE)));
    assertThat(Journals.isWaiting(volume.apply(clone))).isTrue();
    assertThat(openJournal(A).getEpoch()).isZero();
    replayAndClose(ofB, owned("set_attributes { inode: 1 uid: 7 }"));

    assertThat(volume.accept(clone).getVolume().getUsedBytes()).isOne();
    assertThat(volume.status(A).getRecalledList()).isEmpty();
  }

  @Test
  void aRemovalWaitsForTheJournalsOfAllLapsedMounts() {
    JournalRecord ofA = openJournal(A);
    JournalRecord ofB = openJournal(B);
    Command.Builder removal = command("delete_volume { name: 'v' }");
    volume.pass(10);

    assertThat(Journals.isWaiting(volume.apply(removal))).isTrue();
    replayAndClose(ofB, giveBack(0, 1));
    assertThat(Journals.isWaiting(volume.apply(removal))).isTrue();
    replayAndClose(ofA, owned(append(FILE)));

    assertThat(volume.accept(removal).getVolume().getUsedBytes()).isOne();
    assertThat(RowCounts.count(volume.store, Table.JOURNAL)).isZero();
    assertThat(RowCounts.count(volume.store, Table.DELEGATION)).isZero();
  }

  @Test
  void theSweeperKeepsUploadsForTheOldestOfAVolumesJournals() {
    JournalRecord older = openJournal(B);
    long limit = volume.query(ExtentGarbageCollector::uploadsExpiredBefore);
    volume.pass(2, A, B);
    openJournal(A);
    volume.pass(2, A, B);
    assertThat(volume.query(ExtentGarbageCollector::uploadsExpiredBefore)).isEqualTo(limit);

    volume.accept(command("journal { seal_all {} }"));
    replayAndClose(older, giveBack(0, 1));

    assertThat(volume.query(ExtentGarbageCollector::uploadsExpiredBefore)).isEqualTo(limit + 2000);
  }

  @Test
  void aMovesFenceWaitsForTheJournalsOfAllMounts() {
    List<JournalRecord> journals = List.of(openJournal(A), openJournal(B));
    Command.Builder layout = Command.newBuilder();
    for (int id = 1; id <= Layout.COPIES; id++) {
      layout
          .getLayoutBuilder()
          .getCreateBuilder()
          .addMembersBuilder()
          .setName("n" + id)
          .setMemberId(id);
    }
    volume.accept(layout);
    Command.Builder fence = command("layout { fence_epoch: 1 }");
    Function<Rows, Boolean> acceptsOldUpload = rows -> Layout.accepts(rows, new ExtentId(0, 1));

    for (JournalRecord journal : journals) {
      volume.accept(fence);
      assertThat(volume.query(acceptsOldUpload)).isTrue();
      replayAndClose(journal, giveBack(0, 1));
    }
    volume.accept(fence);

    assertThat(volume.query(acceptsOldUpload)).isFalse();
  }

  @Test
  void aMutationWithoutACheckpointSealsOnlyItsOwnJournal() {
    JournalRecord ofA = openJournal(A);
    openJournal(B);

    assertThat(Journals.isWaiting(volume.apply(mutation(B, "claim_inodes {}")))).isTrue();

    AppliedJournals applied = volume.query(AppliedJournals::in);
    assertThat(applied.unclosed()).hasSize(2).containsValue(ofA);
  }

  @Test
  void aRecoveryReplaysTheJournalsOfAllMounts(@TempDir Path directory) throws IOException {
    volume.own(B, ROOT);
    try (SegmentFiles segments = SegmentFiles.open(directory, 1, () -> true)) {
      JournalHolder holder = new JournalHolder(segments, AppliedJournals.following(volume.store));
      holder.start();
      holder.append(firstEntry(openJournal(A), append(FILE)));
      holder.append(firstEntry(openJournal(B), "set_attributes { inode: 1 uid: 7 }"));

      var _ =
          OfflineReplay.closeAll(volume.machine, volume.store.applied(), segments, "n1", _ -> true);
    }

    assertThat(volume.found(A, "inode: 2").getAttributes().getSizeBytes()).isOne();
    assertThat(volume.found(B, "inode: 1").getAttributes().getUid()).isEqualTo(7);
  }

  private static JournalAppend firstEntry(JournalRecord journal, String operation) {
    return JournalAppend.newBuilder()
        .setVolumeId(journal.getVolumeId())
        .setSessionId(journal.getSessionId())
        .setEpoch(journal.getEpoch())
        .setFirst(1)
        .addEntries(
            parse("operations { " + owned(operation) + " }", JournalOperations.class)
                .toByteString())
        .build();
  }

  /** Its epoch is 0 if that is declined. */
  private JournalRecord openJournal(long session) {
    String request =
        "mutate_volume { session_id: " + session + " checkpoint { open: true } voters { ids: 1 } }";
    return volume.accept(command(request)).getMutate().getJournal();
  }

  private void replayAndClose(JournalRecord journal, String operation) {
    String position =
        "volume_id: %d epoch: %d".formatted(journal.getVolumeId(), journal.getEpoch());
    volume.accept(
        command(
            "journal { replay { position { %s } entries { operations { %s } } } }"
                .formatted(position, operation)));
    volume.accept(command("journal { close { %s applied: 1 } }".formatted(position)));
  }
}
