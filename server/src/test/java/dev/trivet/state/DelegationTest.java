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

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Refusal;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.sharing.DelegationTable;
import dev.trivet.store.Table;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How mounts gain, use and return inodes. */
final class DelegationTest {
  private static final String MAKE_DIRECTORY =
      "make_node { parent: 1 name: 'd' mode: 040755 delegate: true }";
  private static final long DIRECTORY = 3;

  private final DelegatedVolume volume = new DelegatedVolume();

  @Test
  void onlyTheProposedOperationsOfACommandEnterTheFeed() {
    assertThat(volume.change(A, MAKE_DIRECTORY).getResults(0).getInodesList())
        .containsExactly(DIRECTORY);
    long first = volume.reserve(A, 10);

    MutateResult local =
        volume.change(A, owned("make_node { parent: 3 name: 'f' inode: " + first + " }"));
    MutateResult mixed =
        volume.change(
            A, owned(append(first)), append(FILE), owned("unlink { parent: 3 name: 'f' }"));

    assertThat(local.hasOwnChange()).isFalse();
    assertThat(mixed.getOwnChange().getChange())
        .isEqualTo(parse("position: 3 is_own: true inodes: 2 written: 2", VolumeChange.class));
    assertThat(RowCounts.count(volume.store, Table.ORPHAN)).isZero();
  }

  @Test
  void aProposalOnOwnInodesNeedsNoAcknowledgement() {
    volume.own(A, FILE);

    assertThat(volume.change(A, append(FILE)).getOwnChange().getIsPrivate()).isTrue();
    assertThat(
            volume.change(A, "link { inode: 2 parent: 1 name: 'l' }").getOwnChange().getIsPrivate())
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "write { inode: 2 }",
        "unlink { parent: 1 name: 'file' }",
        "link { inode: 2 parent: 3 name: 'l' }",
        "make_node { parent: 3 name: 'unreserved' }",
        "rename { old_parent: 3 old_name: 'e' new_parent: 1 new_name: 'e' }"
      })
  void anOwnerCannotDecideWhatConcernsOthers(String operation) {
    volume.change(
        A, MAKE_DIRECTORY, "make_node { parent: 3 name: 'e' mode: 040755 delegate: true }");
    volume.own(A, ROOT);
    volume.offer(A, "inodes: 2");

    volume.assertRejected(mutation(A, owned(operation)), ErrorCode.INVALID_ARGUMENT);
    volume.change(A, operation);
  }

  @Test
  void eachMountHasItsOwnReservation() {
    String ofA = "make_node { parent: 1 unnamed: true inode: " + volume.reserve(A, 10) + " }";
    String ofB = "make_node { parent: 1 unnamed: true inode: " + volume.reserve(B, 10) + " }";

    volume.assertRejected(mutation(A, ofB), ErrorCode.INVALID_ARGUMENT);
    volume.change(B, ofB);
    volume.change(A, ofA);
    volume.assertRejected(mutation(A, ofA), ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void aForeignChangeIsRejectedAndRecallsTheInode() {
    volume.own(A, FILE);

    Outcome rejected =
        volume.apply(mutation(B, MAKE_DIRECTORY, "unlink { parent: 1 name: 'file' }"));

    assertThat(rejected.getRefusal())
        .isEqualTo(
            parse("code: 'INODE_DELEGATED' message: 'another mount owns inode 2'", Refusal.class));
    assertThat(volume.status(A).getRecalledList()).containsExactly(FILE);
    volume.change(A, owned(append(FILE)), giveBack(FILE, FILE + 1));
    assertThat(volume.status(A).getRecalledList()).isEmpty();
    assertThat(RowCounts.count(volume.store, Table.DELEGATION)).isZero();
    volume.assertRejected(mutation(A, owned(append(FILE))), ErrorCode.INVALID_ARGUMENT);
    volume.change(B, append(FILE));
  }

  @Test
  void aForeignReadRecallsOnceAndWaitsForTheReturn() {
    volume.own(A, FILE);

    volume.recallFor(B, "inode: 1 name: 'file'");

    assertThat(volume.read(B, "inode: 2")).isEqualTo(new SharedRead.Blocked(null));
    volume.change(A, owned(append(FILE)), giveBack(FILE, FILE + 1));
    assertThat(volume.found(B, "inode: 2").getAttributes().getSizeBytes()).isOne();
  }

  @Test
  void listingsAndFeedsOmitTheAttributesOfAnotherMountsInodes() {
    volume.change(A, MAKE_DIRECTORY);

    List<VolumeChange> changes = volume.feed(B).getChangesList();
    List<Attributes> sent =
        volume.query(rows ->
            new SharedRead(rows, VolumeQueries.requireSession(rows, B)).changedAttributes(changes));

    assertThat(sent).map(Attributes::getInode).containsExactly(ROOT);
    assertThat(volume.found(B, "inode: 1 list_after: ''").getEntries(0))
        .isEqualTo(
            parse(
                "name: 'd' is_delegated: true attributes { inode: 3 mode: 040000 }",
                DirectoryEntry.class));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mutate_volume { session_id: 2 operations { write { inode: 2 } } }",
        "update_mount { session_id: 2 recall: 2 }",
        "update_mount { session_id: 2 sequence: 99 locks { inode: 2 ranges {} } }"
      })
  void aForeignUseTakesAnInodeOutOfAnOffer(String use) {
    volume.offer(A, "inodes: [1, 2, 77]");
    assertThat(volume.feed(B).getChanges(0).getOfferedList()).containsExactly(ROOT, FILE);
    assertThat(volume.offer(B, "inodes: 2")).isEmpty();
    assertThat(volume.read(B, "inode: 2")).isInstanceOf(SharedRead.Blocked.class);

    volume.accept(command(use));

    assertThat(volume.claim(A)).containsExactly(ROOT);
  }

  @Test
  void aSubtreeIsOfferedInPartsAndWithoutWhatOthersOwn() {
    volume.change(B, MAKE_DIRECTORY, "make_node { parent: 3 name: 'below' }");
    for (int i = 0; i < 1100; i++) {
      volume.change(A, "make_node { parent: 1 name: 'f" + i + "' }");
    }

    volume.offer(A, "subtree: 1");

    assertThat(volume.claim(A)).hasSize(1023).doesNotContain(DIRECTORY);
    assertThat(volume.offer(A, "subtree: 1")).hasSize(1102 - 1023);
  }

  @Test
  void locksThatAnOwnerHasPublishedOutlastItsReturn() {
    String lock = "locks { inode: 2 ranges { is_exclusive: true } }";
    volume.own(A, FILE);
    volume.assertRejected(volume.update(B, lock), ErrorCode.INODE_DELEGATED);

    volume.accept(volume.update(A, lock));
    volume.change(A, giveBack(FILE, FILE + 1));

    assertThat(volume.accept(volume.update(B, lock)).getMountUpdate().hasConflict()).isTrue();
  }

  @Test
  void atItsLimitAMountGetsNothingMoreButCanReturnAnyPart() {
    long last = 0;
    for (int i = 0; i < DelegationTable.MAX_BLOCKS / 64 - 1; i++) {
      last = volume.reserve(A, 65_536) + 65_535;
      volume.change(A, "make_node { parent: 1 unnamed: true inode: " + last + " }");
    }

    assertThat(volume.reserve(A, 65_536)).isZero();
    volume.change(A, giveBack(9, 3), giveBack(5, last), owned(append(last)));
    assertThat(volume.reserve(A, 65_536)).isPositive();
  }

  @Test
  void anOlderMountStopsGrantsAndWaitsForReturns() {
    volume.own(A, FILE);
    volume.offer(A, "inodes: 1");

    volume.accept(opening(3, false));

    assertThat(volume.status(A).getMayOwn()).isFalse();
    assertThat(volume.claim(A)).isEmpty();
    assertThat(volume.reserve(A, 1)).isZero();
    assertThat(volume.read(3, "inode: 1 list_after: ''")).isInstanceOf(SharedRead.Blocked.class);
    volume.assertRejected(mutation(3, append(FILE)), ErrorCode.TOO_MANY_REQUESTS);
    assertThat(volume.status(A).getRecalledList()).containsExactly(FILE);
    // A newer process has resumed it.
    volume.accept(renewal(3));
    assertThat(volume.status(A).getMayOwn()).isTrue();
  }

  @Test
  void aChangeToStrictStopsGrantsButLosesNoAcceptedChange() {
    volume.own(A, FILE);

    volume.accept(command("update_volume { name: 'v' sharing: SHARING_STRICT }"));

    assertThat(volume.status(A).getIsDelegated()).isFalse();
    assertThat(volume.change(A, MAKE_DIRECTORY).getResults(0).getInodesList()).isEmpty();
    volume.change(A, owned(append(FILE)));
  }

  @Test
  void aRestoredBackupHasTheModeButNoOwners() {
    volume.own(A, FILE);
    MemoryBackup backup = volume.query(MemoryBackup::new);
    volume.accept(command("close_session { session_id: 1 }"));

    RestoreJob job =
        volume.accept(backup.begin(Section.Kind.VOLUME, "v", "copy").toBuilder()).getRestoreJob();
    backup
        .steps(job, volume.query(Counter.LOG_TIME::in), id -> id)
        .forEach(step -> volume.accept(step.toBuilder()));

    Sharing restored = volume.query(rows -> VolumeView.requireVolume(rows, "copy").getSharing());
    assertThat(restored).isEqualTo(Sharing.SHARING_DELEGATED);
    assertThat(RowCounts.count(volume.store, Table.DELEGATION)).isZero();
  }

  @Test
  void aCloneInheritsTheModeUnlessItNamesOne() {
    Outcome same = volume.accept(command("create_volume { name: 'a' from: 'v' }"));
    Outcome strict =
        volume.accept(command("create_volume { name: 'b' from: 'v' sharing: SHARING_STRICT }"));

    assertThat(same.getVolume().getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
    assertThat(strict.getVolume().getSharing()).isEqualTo(Sharing.SHARING_UNSPECIFIED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "close_session { session_id: 1 }",
        "update_mount { session_id: 1 sequence: 99 alone: false }"
      })
  void nothingStaysOwnedAfterAnUnmountOrAResumption(String end) {
    volume.own(A, FILE);
    volume.offer(A, "inodes: 1");
    volume.reserve(A, 5000);

    volume.accept(command(end));

    assertThat(RowCounts.count(volume.store, Table.DELEGATION)).isZero();
  }
}
