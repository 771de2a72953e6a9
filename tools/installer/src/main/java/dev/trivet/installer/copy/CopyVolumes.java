package dev.trivet.installer.copy;

import dev.trivet.client.Volumes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.restore.SavedState;
import dev.trivet.installer.restore.SavedStates;
import dev.trivet.installer.restore.Source;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.StackOptions;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotSchedule;
import java.util.Collection;
import java.util.List;

/** Creates and removes the volumes of a copy. */
final class CopyVolumes {
  private final Volumes cluster;
  private final Steps progress;
  private final SavedStates states;
  private final CopyNames names;

  CopyVolumes(Volumes cluster, Steps progress, SavedStates states, CopyNames names) {
    this.cluster = cluster;
    this.progress = progress;
    this.states = states;
    this.names = names;
  }

  /** The driver creates those that the state lacks, empty, when they are mounted. */
  void create(List<CopyMounts.Volume> planned, SavedState state, boolean isBackedUp) {
    List<CopyMounts.Volume> volumes =
        planned.stream().filter(each -> state.volumes().contains(each.original())).toList();
    boolean isPresent = state.kind() == Source.Kind.PRESENT && !volumes.isEmpty();
    List<String> originals = volumes.stream().map(CopyMounts.Volume::original).toList();
    if (isPresent) {
      var _ = cluster.snapshots().create(snapshotName(), originals);
    }
    try {
      for (CopyMounts.Volume volume : volumes) {
        UpdateVolume.Builder settings =
            UpdateVolume.newBuilder().setName(volume.name()).setSkipsBackups(!isBackedUp);
        if (state.kind() == Source.Kind.BACKUP) {
          states.fetch(state, volume.original(), volume.name());
          settings.setSnapshotSchedule(SnapshotSchedule.getDefaultInstance());
        } else {
          progress.say("clone %s as %s".formatted(volume.original(), volume.name()));
          createClone(volume, isPresent ? snapshotName() : state.name(), isBackedUp);
        }
        ClusterConnection.findVolume(cluster, volume.original())
            .ifPresent(original -> settings.setOwner(original.getOwner()));
        // The driver then admits the copy's stack, and applies none of its options again.
        StackOptions.Builder options = settings.getStackOptionsBuilder().setStack(names.copy());
        volume
            .options()
            .forEach((name, value) -> options.addOptionsBuilder().setName(name).setValue(value));
        var _ = cluster.update(settings.build());
      }
    } finally {
      if (isPresent) {
        deleteSnapshots(originals);
      }
    }
  }

  private void createClone(CopyMounts.Volume volume, String snapshot, boolean isBackedUp) {
    VolumeRecord original = cluster.get(volume.original());
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName(volume.name())
            .setFrom(volume.original() + "@" + snapshot)
            .setSpares(original.getSpares())
            .setSkipsBackups(!isBackedUp);
    if (original.hasDriverMountOptions()) {
      request.setDriverMountOptions(original.getDriverMountOptions());
    }
    var _ = cluster.create(request.build());
  }

  /** Makes the clones of the present state of one instant. They outlast it. */
  private String snapshotName() {
    return "trivet-clone-to-" + names.copy();
  }

  /** Deletes what {@link #create} has taken of these volumes, if anything. */
  void deleteSnapshots(Collection<String> originals) {
    for (String volume : originals) {
      try {
        cluster.snapshots().delete(volume, snapshotName());
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.SNAPSHOT_NOT_FOUND && e.code() != ErrorCode.VOLUME_NOT_FOUND) {
          throw e;
        }
      }
    }
  }

  /** Waits until the containers on all servers have released the volume. */
  void remove(String name, boolean purges) {
    progress.await(
        name + " is free",
        () -> {
          try {
            var _ = cluster.delete(name, purges);
            progress.say(
                purges
                    ? "removed the volume " + name
                    : "moved the volume " + name + " to the trash");
            return List.of();
          } catch (TrivetException e) {
            return switch (e.code()) {
              case VOLUME_NOT_FOUND -> List.of();
              case VOLUME_IN_USE -> List.of(String.valueOf(e.getMessage()));
              default -> throw e;
            };
          }
        });
  }
}
