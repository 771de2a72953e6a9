package dev.trivet.state;

import static dev.trivet.state.DelegatedVolume.A;
import static dev.trivet.state.DelegatedVolume.B;
import static dev.trivet.state.DelegatedVolume.command;
import static dev.trivet.state.DelegatedVolume.opening;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.state.cluster.FeatureLevel;
import org.junit.jupiter.api.Test;

/** The order in which waiting mounts get a lock. At the start, A holds one that B waits for. */
final class LockQueueTest {
  private static final long C = 3;
  private static final String EXCLUSIVE = "end: 9 is_exclusive: true";
  private static final String SHARED = "end: 9";

  private final DelegatedVolume volume = new DelegatedVolume();

  LockQueueTest() {
    volume.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    volume.accept(opening(C, true));
    assertThat(await(A, SHARED).hasConflict()).isFalse();
    assertThat(await(B, EXCLUSIVE).hasConflict()).isTrue();
  }

  @Test
  void waitersGetTheLockInTheOrderOfTheirArrivalAndEachUnlockWakesTheRest() {
    await(C, EXCLUSIVE);
    unlock(A);

    assertThat(await(A, EXCLUSIVE).getGaveWay()).isTrue();
    assertThat(await(C, EXCLUSIVE).getGaveWay()).isTrue();
    assertThat(await(B, EXCLUSIVE).hasConflict()).isFalse();
    assertThat(unlock(B).getWasAwaited()).isTrue();
    assertThat(await(A, EXCLUSIVE).getGaveWay()).isTrue();
    assertThat(await(C, EXCLUSIVE).hasConflict()).isFalse();
    assertThat(unlock(C).getWasAwaited()).isTrue();
    assertThat(await(A, EXCLUSIVE).hasConflict()).isFalse();
    assertThat(unlock(A).getWasAwaited()).isFalse();
  }

  /** The holder may be waiting for the newcomer, as it may on Linux. */
  @Test
  void nobodyGivesWayToAWaiterThatCouldNotHaveItsLock() {
    assertThat(await(C, SHARED).hasConflict()).isFalse();
  }

  @Test
  void requestsThatDoNotWaitOrConcernAnotherRangeDoNotGiveWay() {
    unlock(A);

    assertThat(await(C, "start: 10 end: 10 is_exclusive: true").hasConflict()).isFalse();
    assertThat(update(A, "ranges { " + EXCLUSIVE + " }").hasConflict()).isFalse();
  }

  @Test
  void aWaiterKeepsItsPlaceForAsLongAsTheLockIsHeld() {
    volume.pass(20, A, B, C);
    unlock(A);

    assertThat(await(A, EXCLUSIVE).getGaveWay()).isTrue();
  }

  @Test
  void aWaiterThatMissesItsTurnLosesItsPlace() {
    unlock(A);

    volume.pass(2, A, B, C);

    assertThat(await(A, EXCLUSIVE).hasConflict()).isFalse();
  }

  @Test
  void aTurnAlsoEndsIfTheLockHasEndedWithItsSession() {
    volume.accept(command("close_session { session_id: 1 }"));
    assertThat(await(C, EXCLUSIVE).getGaveWay()).isTrue();

    volume.pass(2, B, C);

    assertThat(await(C, EXCLUSIVE).hasConflict()).isFalse();
  }

  @Test
  void waitersThatHaveLeftHoldUpNobody() {
    await(C, EXCLUSIVE);
    volume.accept(volume.update(B, "lock_wait_ended: 2"));
    volume.accept(command("close_session { session_id: 3 }"));
    unlock(A);

    assertThat(await(A, EXCLUSIVE).hasConflict()).isFalse();
  }

  private MountUpdateResult await(long session, String range) {
    return update(session, "waits: true ranges { " + range + " } awaited { " + range + " }");
  }

  private MountUpdateResult unlock(long session) {
    return update(session, "");
  }

  private MountUpdateResult update(long session, String fields) {
    return volume
        .accept(volume.update(session, "locks { inode: 2 " + fields + " }"))
        .getMountUpdate();
  }
}
