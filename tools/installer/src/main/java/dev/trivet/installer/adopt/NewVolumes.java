package dev.trivet.installer.adopt;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UpdateVolume;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Creates and fills the volumes of a plan. It holds them until they are finished, or it is closed.
 */
final class NewVolumes implements AutoCloseable {
  private final TrivetClient client;
  private final Archives archives;
  private final VolumeCopy copy;
  private final Steps progress;
  private final Map<String, Archives.Mirror> mirrors = new HashMap<>();

  NewVolumes(TrivetClient client, Archives archives, Steps progress) {
    this.client = client;
    this.archives = archives;
    this.copy = new VolumeCopy(client, archives, progress);
    this.progress = progress;
  }

  /** A plan that has a volume without a source is not carried out. */
  static Path sourceOf(Plan.Volume volume) {
    return Objects.requireNonNull(volume.source());
  }

  boolean exists(String volume) {
    return ClusterConnection.findVolume(client.volumes(), volume).isPresent();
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
   * Fails if an earlier copy differs from its source, and so may be the only one with some writes.
   */
  void requireUnused(Plan.Volume volume) {
    if (exists(volume.name())) {
      copy.compare(sourceOf(volume), volume.name())
          .ifPresent(difference -> {
            throw ErrorCode.CHECK_FAILED.exception(
                "the stack may have written to %1$s, which differs from the old data (%2$s); to copy that again, run 'trivet volume rm %1$s'"
                    .formatted(volume.name(), difference));
          });
    }
  }

  /** Copies a source that may be in use. Of an earlier copy, it changes only what differs. */
  void copy(Plan.Volume volume) {
    String name = volume.name();
    if (mirrors.containsKey(name)) {
      progress.say(
          "sent %s of changes to %s".formatted(VolumeCopy.mebibytes(pass(volume, false)), name));
      return;
    }
    progress.say(
        "copy %s (%s) to %s"
            .formatted(sourceOf(volume), VolumeCopy.measure(sourceOf(volume)), name));
    if (!exists(name)) {
      var _ = client.volumes().create(CreateVolumeRequest.newBuilder().setName(name).build());
    }
    // The session of an interrupted copy holds the volume until it expires.
    progress.await(
        "the interrupted copy has released " + name,
        () ->
            whileInUse(() -> {
              var _ =
                  client
                      .volumes()
                      .update(UpdateVolume.newBuilder().setName(name).setShared(false).build());
              mirrors.put(name, archives.mirror(client, name, sourceOf(volume)));
            }));
    var _ = pass(volume, false);
  }

  /**
   * Makes the volume equal its source, which is at rest, and gives it its settings.
   *
   * @param owner the driver's user; empty without authentication
   */
  void finish(Plan.Volume volume, String owner) {
    String name = volume.name();
    long sent = pass(volume, true);
    release(name);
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
    progress.say(
        "%s equals %s, after %s of last changes"
            .formatted(name, sourceOf(volume), VolumeCopy.mebibytes(sent)));
  }

  /** A copy that has filled the disks would stop every other application, so it is removed. */
  private long pass(Plan.Volume volume, boolean isLast) {
    try {
      return copy.copy(
          Objects.requireNonNull(mirrors.get(volume.name())), sourceOf(volume), isLast);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.NO_SPACE) {
        purgePartial(volume.name());
      }
      throw e;
    }
  }

  private void purgePartial(String name) {
    try {
      release(name);
      remove(name, /* purges= */ true);
    } catch (TrivetException failure) {
      progress.say(
          "failed to remove the partial copy (%s); run 'trivet volume rm --purge %s'"
              .formatted(failure.getMessage(), name));
    }
  }

  /** Waits until nothing uses the volume. One that does not exist is ignored. */
  void remove(String name, boolean purges) {
    if (exists(name)) {
      progress.change(
          purges ? "remove the volume " + name : "move the volume " + name + " to the trash",
          () ->
              progress.await(
                  name + " is free",
                  () ->
                      whileInUse(() -> {
                        var _ = client.volumes().delete(name, purges);
                      })));
    }
  }

  private static List<String> whileInUse(Runnable attempt) {
    try {
      attempt.run();
      return List.of();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_IN_USE) {
        throw e;
      }
      return List.of(String.valueOf(e.getMessage()));
    }
  }

  private void release(String name) {
    Archives.Mirror mirror = mirrors.remove(name);
    if (mirror != null) {
      mirror.close();
    }
  }

  @Override
  public void close() {
    List.copyOf(mirrors.keySet()).forEach(this::release);
  }
}
