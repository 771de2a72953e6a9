package dev.trivet.state;

import static dev.trivet.state.DelegatedVolume.A;
import static dev.trivet.state.DelegatedVolume.B;
import static dev.trivet.state.DelegatedVolume.command;
import static dev.trivet.state.DelegatedVolume.opening;
import static dev.trivet.state.DelegatedVolume.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import org.junit.jupiter.api.Test;

/** Where a volume's locks are kept. At the start, A has a stored lock from before the upgrade. */
final class LockEpochsTest {
  private static final long OLD = 3;
  private static final String RANGE = "inode: 2 ranges { end: 9 is_exclusive: true }";
  private static final String LOCK = "locks { " + RANGE + " }";
  private static final String HELD = "locks { " + RANGE + " is_held: true }";

  private final DelegatedVolume volume = new DelegatedVolume();

  LockEpochsTest() {
    assertThat(request(A, LOCK).hasConflict()).isFalse();
    volume.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
  }

  @Test
  void locksMoveToMemoryOnlyWhenEveryMountCanReportThem() {
    renewAsCurrent(B);
    assertThat(mounts().getLockEpoch()).isZero();
    assertThat(request(B, LOCK).hasConflict()).isTrue();

    renewAsCurrent(A);

    assertThat(mounts().getLocksInMemory()).isTrue();
    assertThat(request(B, LOCK).getIsStale()).isTrue();
    assertThat(request(B, LOCK + epoch()).getIsStale()).isTrue();
    assertThat(request(B, LOCK).hasConflict()).as("what an older process looks at").isTrue();
    assertThat(mounts().getMountsList()).allMatch(mount -> mount.getLockedFiles() == 0);
  }

  @Test
  void anOldMountGetsNoLockUntilTheOthersHaveStoredTheirs() {
    moveToMemory();
    volume.accept(opening(OLD, true));

    volume.assertRejected(volume.update(OLD, LOCK), ErrorCode.TOO_MANY_REQUESTS);
    request(A, "locks_stored: true" + epoch());
    request(B, HELD + epoch());
    assertThat(request(B, "locks_stored: true").getIsStale()).isTrue();
    volume.assertRejected(volume.update(OLD, LOCK), ErrorCode.TOO_MANY_REQUESTS);
    request(B, "locks_stored: true" + epoch());

    assertThat(request(OLD, LOCK).hasConflict()).isTrue();
    request(B, "locks { inode: 2 }" + epoch());
    assertThat(request(OLD, LOCK).hasConflict()).isFalse();
  }

  @Test
  void aStoredLockOfAnEarlierEpochDoesNotComeBack() {
    renewAsCurrent(A);
    renewAsCurrent(B);
    volume.accept(opening(OLD, true));

    request(A, "locks_stored: true" + epoch());
    request(B, "locks_stored: true" + epoch());

    assertThat(request(OLD, LOCK).hasConflict()).isFalse();
  }

  @Test
  void locksReturnToMemoryInALaterEpochWhenTheOldMountLeaves() {
    moveToMemory();
    volume.accept(opening(OLD, true));
    long stored = mounts().getLockEpoch();

    volume.accept(command("close_session { session_id: 3 }"));

    assertThat(mounts().getLocksInMemory()).isTrue();
    assertThat(mounts().getLockEpoch()).isGreaterThan(stored);
  }

  @Test
  void aMountThatLapsesBeforeItHasStoredItsLocksIsFencedByARequestForOne() {
    moveToMemory();
    volume.accept(opening(OLD, true));
    request(A, "locks_stored: true" + epoch());
    volume.pass(6, A, OLD);
    assertThat(mounts().getMountsCount()).isEqualTo(3);

    assertThat(request(OLD, LOCK).hasConflict()).isFalse();

    volume.assertRejected(renewal(B), ErrorCode.SESSION_EXPIRED);
    volume.accept(renewal(A));
  }

  /** A's unlock has reached the leader's memory, but its response has not reached A. */
  @Test
  void anOldProcessThatResumesAMountKeepsALockThatAnotherIsStillReleasing() {
    moveToMemory();
    volume.accept(renewal(B));
    request(A, HELD + epoch());
    request(A, "locks_stored: true" + epoch());

    request(B, LOCK);
    request(B, "alone: false");
    request(A, "locks { inode: 2 }" + epoch());

    assertThat(request(A, LOCK + epoch()).hasConflict()).isTrue();
  }

  @Test
  void onlyLapsedHoldersAreEnded() {
    moveToMemory();
    volume.accept(volume.update(A, "lock_holders: 2"));
    renewAsCurrent(B);
    volume.pass(6, A);

    volume.accept(volume.update(A, "lock_holders: 2"));

    volume.assertRejected(renewal(B), ErrorCode.SESSION_EXPIRED);
  }

  private void moveToMemory() {
    renewAsCurrent(B);
    renewAsCurrent(A);
  }

  private void renewAsCurrent(long session) {
    Command.Builder renewal = renewal(session);
    renewal.getRenewSessionBuilder().setCanReportLocks(true);
    volume.accept(renewal);
  }

  private String epoch() {
    return " lock_epoch: " + mounts().getLockEpoch();
  }

  private MountUpdateResult request(long session, String fields) {
    return volume.accept(volume.update(session, fields)).getMountUpdate();
  }

  private VolumeMounts mounts() {
    return volume.query(
        rows -> ChangeFeeds.mounts(rows, VolumeQueries.requireSession(rows, A).getVolumeId()));
  }
}
