package dev.trivet.swarm.internal.adopt;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.swarm.internal.Steps;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Creates and fills the volumes of a plan. */
final class NewVolumes {
  private final TrivetClient client;
  private final VolumeCopy copy;
  private final Steps progress;

  NewVolumes(TrivetClient client, Archives archives, Steps progress) {
    this.client = client;
    this.copy = new VolumeCopy(client, archives, progress);
    this.progress = progress;
  }

  /** A plan that has a volume without a source is not carried out. */
  static Path sourceOf(Plan.Volume volume) {
    return Objects.requireNonNull(volume.source());
  }

  boolean exists(String volume) {
    try {
      var _ = client.volumes().get(volume);
      return true;
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
      return false;
    }
  }

  /** Fails if the copies would not fit. Those of an earlier run have their space already. */
  void requireRoom(List<Plan.Volume> volumes, ClusterSpace space) {
    long needed =
        volumes.stream()
            .filter(volume -> !exists(volume.name()))
            .mapToLong(volume -> VolumeCopy.storedBytes(sourceOf(volume)))
            .sum();
    // A total of zero means that the members have not reported their disks.
    if (space.getTotalBytes() > 0 && needed > space.getAvailableBytes()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the data needs %s, and the cluster has room for %s; add space, or leave some data with --keep-local"
              .formatted(
                  VolumeCopy.mebibytes(needed), VolumeCopy.mebibytes(space.getAvailableBytes())));
    }
  }

  /**
   * Makes the volume equal its source. An earlier copy is kept if it still does.
   *
   * @param mayBeInUse see {@link Checkpoint}
   * @param owner the driver's user; empty without authentication
   */
  void fill(Plan.Volume volume, boolean mayBeInUse, String owner) {
    String name = volume.name();
    Path source = sourceOf(volume);
    if (exists(name)) {
      copy.compare(source, name).ifPresent(difference -> discard(name, difference, mayBeInUse));
    }
    if (!exists(name)) {
      var _ = client.volumes().create(CreateVolumeRequest.newBuilder().setName(name).build());
      copyOrPurge(source, name);
      Optional<String> difference = copy.compare(source, name);
      if (difference.isPresent()) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the copy differs from %s (%s); stop whatever writes there, and run the command again"
                .formatted(source, difference.get()));
      }
    }
    UpdateVolume.Builder settings =
        UpdateVolume.newBuilder().setName(name).setShared(volume.isShared());
    if (volume.isShared()) {
      settings.setSharing(Sharing.SHARING_DELEGATED);
    }
    if (volume.hasSpares()) {
      settings.setSpares(true);
    }
    if (!owner.isEmpty()) {
      settings.setOwner(owner);
    }
    var _ = client.volumes().update(settings.build());
    progress.say(name + " equals " + source);
  }

  /** A partial copy may have filled the disks, where it would stop every other application. */
  private void copyOrPurge(Path source, String name) {
    try {
      copy.copy(source, name);
    } catch (TrivetException e) {
      try {
        var _ = client.volumes().delete(name, /* purge= */ true);
      } catch (TrivetException failure) {
        progress.say(
            "failed to remove the partial copy (%s); run 'trivet volume rm --purge %s'"
                .formatted(failure.getMessage(), name));
      }
      throw e;
    }
  }

  private void discard(String name, String difference, boolean mayBeInUse) {
    if (mayBeInUse) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the stack may have written to %1$s, which differs from the old data (%2$s); to copy that again, run 'trivet volume rm %1$s'"
              .formatted(name, difference));
    }
    progress.say("move the earlier copy to the trash: " + difference);
    progress.await("the interrupted copy has released " + name, () -> tryToRemove(name));
  }

  private List<String> tryToRemove(String volume) {
    try {
      client.volumes().delete(volume);
      return List.of();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_IN_USE) {
        throw e;
      }
      return List.of("its lease has not expired");
    }
  }
}
