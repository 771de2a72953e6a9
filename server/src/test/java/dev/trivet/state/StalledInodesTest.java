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
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.sharing.Delegations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An owner that cannot store its changes of one inode. */
final class StalledInodesTest {
  private static final String STALL = "stalls { inodes { inode: 2 cause: STALL_CAUSE_NO_SPACE } }";

  private final DelegatedVolume volume = new DelegatedVolume();

  StalledInodesTest() {
    volume.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    volume.own(A, FILE);
    volume.own(A, ROOT);
    volume.recallFor(B, "inode: 2");
  }

  @ParameterizedTest
  @CsvSource({"NO_SPACE, NO_SPACE", "QUOTA_EXCEEDED, QUOTA_EXCEEDED", "UNSPECIFIED, INTERNAL"})
  void onlyAStalledInodeFailsAndOnlyUntilItIsReturned(String cause, ErrorCode code) {
    volume.accept(volume.update(A, STALL.replace("NO_SPACE", cause)));
    volume.change(A, owned("set_attributes { inode: 1 uid: 7 }"));
    volume.recallFor(B, "inode: 1");
    volume.assertRejected(mutation(B, append(FILE)), ErrorCode.INODE_DELEGATED);

    assertReadFails(code);
    assertThat(volume.read(B, "inode: 1")).isEqualTo(new SharedRead.Blocked(null));
    assertThat(volume.status(A).getRecalledList()).containsExactly(ROOT);
    volume.change(A, giveBack(FILE, FILE + 1));
    volume.own(A, FILE);
    assertThat(volume.read(B, "inode: 2")).isInstanceOf(SharedRead.Blocked.class);
  }

  @Test
  void aMountWithoutDelegationsFailsOnlyForTheStalledInode() {
    volume.accept(opening(3, false));
    volume.accept(volume.update(A, STALL));

    volume.assertRejected(mutation(3, append(FILE)), ErrorCode.NO_SPACE);
    volume.assertRejected(
        mutation(3, "set_attributes { inode: 1 uid: 7 }"), ErrorCode.TOO_MANY_REQUESTS);
  }

  @Test
  void anOwnerIsRenewedOnlyWhileItRepeatsItsReport() {
    for (int i = 0; i < 4; i++) {
      volume.accept(volume.update(A, STALL));
      volume.pass(20, A, B);
    }
    assertReadFails(ErrorCode.NO_SPACE);

    volume.pass(Delegations.MAX_LATE_RENEWALS, A, B);
    volume.recallFor(B, "inode: 2");

    assertThat(volume.found(B, "inode: 2").hasAttributes()).isTrue();
    assertThat(volume.status(B).getMountCount()).isOne();
  }

  @Test
  void aLateCopyOfAReturnBesideTheQueueDoesNotUndoALaterGrant() {
    Command.Builder returned = volume.update(A, "returned { ranges { start: 2 end: 3 } }");
    volume.accept(returned);
    assertThat(volume.found(B, "inode: 2").hasAttributes()).isTrue();
    volume.own(A, FILE);

    volume.accept(returned);

    volume.change(A, owned(append(FILE)));
  }

  @Test
  void aLoneMountKeepsOnlyTheInodesThatItNames() {
    becomeAloneAndMeet(3);

    volume.accept(volume.update(A, "alone: false kept: 2"));

    assertThat(volume.found(3, "inode: 1").hasAttributes()).isTrue();
    assertThat(volume.read(3, "inode: 2")).isInstanceOf(SharedRead.Blocked.class);
    volume.change(A, owned(append(FILE)));
    volume.assertRejected(volume.update(3, "alone: false kept: 1"), ErrorCode.INVALID_ARGUMENT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"alone: true kept: 2", "alone: false kept: 0", "alone: false kept: 99"})
  void aLoneMountCannotKeepWhatDoesNotExistOrWhileItStaysAlone(String fields) {
    becomeAloneAndMeet(3);

    volume.assertRejected(volume.update(A, fields), ErrorCode.INVALID_ARGUMENT);

    assertThat(volume.status(A).getIsAlone()).isTrue();
  }

  private void becomeAloneAndMeet(long session) {
    volume.accept(command("close_session { session_id: 2 }"));
    volume.acknowledge(A);
    volume.accept(volume.update(A, "alone: true"));
    volume.accept(opening(session, true));
  }

  private void assertReadFails(ErrorCode code) {
    assertThatThrownBy(() -> volume.read(B, "inode: 2"))
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
