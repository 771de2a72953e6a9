package dev.trivet.client.volumes;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.DeleteSnapshot;
import dev.trivet.proto.volumes.ListSnapshots;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotList;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.proto.volumes.VolumeSnapshotsGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Takes, lists and deletes snapshots of volumes, and rolls volumes back. All methods block, are
 * thread-safe, and throw {@link TrivetException}.
 */
public final class VolumeSnapshots {
  private static final Duration POLL = Duration.ofMillis(100);

  private final Attempts attempts;

  /** Not for applications: use {@code client.volumes().snapshots()}. */
  public VolumeSnapshots(Attempts attempts) {
    this.attempts = attempts;
  }

  /**
   * Takes a snapshot of up to 64 volumes at one instant, also while they are mounted. It holds at
   * least everything that was fsynced before the call.
   *
   * @throws TrivetException VOLUME_NOT_FOUND or SNAPSHOT_EXISTS; no snapshot is taken then
   */
  public List<VolumeSnapshot> create(String name, List<String> volumes) {
    CreateSnapshot request =
        CreateSnapshot.newBuilder().setName(name).addAllVolumes(volumes).build();
    return attempts.writeOnce(VolumeSnapshotsGrpc.getCreateMethod(), request).getSnapshotsList();
  }

  /** A volume's snapshots, oldest first. */
  public List<VolumeSnapshot> list(String volume) {
    ListSnapshots request = ListSnapshots.newBuilder().setVolume(volume).build();
    return attempts.read(VolumeSnapshotsGrpc.getListMethod(), request).getSnapshotsList();
  }

  /**
   * A volume's snapshots, oldest first, with the bytes that deleting each and all of them would
   * free. The sizes are absent if the node is still measuring a large volume ({@code is_measuring}:
   * a later call gets them).
   */
  public SnapshotList listWithSizes(String volume) {
    ListSnapshots request = ListSnapshots.newBuilder().setVolume(volume).setWithSizes(true).build();
    return attempts.read(VolumeSnapshotsGrpc.getListMethod(), request);
  }

  /**
   * Deletes a snapshot. Its mounts and clones keep working.
   *
   * @throws TrivetException SNAPSHOT_NOT_FOUND
   */
  public void delete(String volume, String name) {
    DeleteSnapshot request = DeleteSnapshot.newBuilder().setVolume(volume).setName(name).build();
    var _ = attempts.writeOnce(VolumeSnapshotsGrpc.getDeleteMethod(), request);
  }

  /**
   * Returns a volume to the state of a snapshot, and waits until it can be mounted again. The time
   * grows with what has changed since the snapshot. Once the cluster has accepted a rollback, it
   * completes it even if this call fails.
   *
   * @param discard take no snapshot of the state that is replaced
   * @return the snapshot of the replaced state
   * @throws TrivetException VOLUME_IN_USE while the volume is mounted
   */
  public Optional<VolumeSnapshot> rollback(String volume, String name, boolean discard) {
    RollbackVolume request =
        RollbackVolume.newBuilder().setVolume(volume).setName(name).setDiscard(discard).build();
    SnapshotList taken = attempts.writeOnce(VolumeSnapshotsGrpc.getRollbackMethod(), request);
    try {
      while (isRollingBack(volume)) {
        Thread.sleep(POLL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted; the rollback continues", e);
    }
    return taken.getSnapshotsList().stream().findFirst();
  }

  private boolean isRollingBack(String volume) {
    GetVolumeRequest request = GetVolumeRequest.newBuilder().setName(volume).build();
    return attempts
            .read(VolumesGrpc.getGetVolumeMethod(), request)
            .getVolume()
            .getSnapshots()
            .getRollbackGeneration()
        != 0;
  }
}
