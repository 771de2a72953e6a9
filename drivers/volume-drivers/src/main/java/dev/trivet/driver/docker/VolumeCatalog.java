package dev.trivet.driver.docker;

import dev.trivet.client.Volumes;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.spares.Spares;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The cluster's volumes as the driver sees them. Every response updates the {@link KnownVolumes},
 * and so does a background refresh, because a container may be moved to this server with a volume
 * that Docker has never asked for here. Methods block and throw what {@link Volumes} throws.
 */
final class VolumeCatalog implements Spares.Catalog, AutoCloseable {
  private static final Duration REFRESH = Duration.ofSeconds(5);

  private final Volumes volumes;
  private final KnownVolumes known;
  private final Duty refresher;

  /** Of each volume that was read. */
  private final Map<String, Summary> byName = new ConcurrentHashMap<>();

  private enum Use {
    EXCLUSIVE,
    SPARES,
    SHARED,
    /** It has the option ro, so no container can write. */
    READ_ONLY
  }

  private record Summary(Use use, long createdMillis) {}

  private VolumeCatalog(Volumes volumes, KnownVolumes known) {
    this.volumes = volumes;
    this.known = known;
    this.refresher =
        Duty.named("volume-names", Schedule.timeCritical(REFRESH).startingAtOnce())
            .running(this::refresh);
  }

  /**
   * Loads the saved names and starts the refresh.
   *
   * @param directory outlives the driver's container and a reboot
   */
  static VolumeCatalog start(Volumes volumes, Path directory) {
    KnownVolumes known = KnownVolumes.load(DriverPaths.knownVolumes(directory));
    VolumeCatalog catalog = new VolumeCatalog(volumes, known);
    DutyRunner.standalone().start(catalog.refresher);
    return catalog;
  }

  /** Whether the volume existed when the cluster last responded. Does not block. */
  boolean isKnown(String name) {
    return known.contains(name);
  }

  /** The names for which {@link #isKnown} is true. */
  List<String> knownNames() {
    return known.names();
  }

  /** Creates the volume, or returns the one that exists. */
  VolumeRecord create(String name, DriverOptions options) {
    VolumeRecord volume = volumes.create(options.toRequest(name));
    remember(volume);
    return volume;
  }

  void update(UpdateVolume change) {
    remember(volumes.update(change));
  }

  /**
   * Deletes the volume if it exists. Docker protects a volume only from its own server's
   * containers.
   *
   * @throws TrivetException DIRECTORY_NOT_EMPTY if it has files or snapshots
   */
  void deleteEmpty(String name) {
    try {
      VolumeRecord volume = volumes.get(name);
      if (volume.getInodeCount() > 1 || volume.getSnapshots().getCount() > 0) {
        throw ErrorCode.DIRECTORY_NOT_EMPTY.exception(
            "volume %s has files or snapshots, which other servers may need".formatted(name));
      }
      volumes.delete(name);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
    }
    forget(name);
  }

  private void remember(VolumeRecord volume) {
    known.add(volume.getName());
    byName.put(volume.getName(), new Summary(useOf(volume), volume.getCreatedMillis()));
  }

  private static Use useOf(VolumeRecord volume) {
    if (volume.getSpares()) {
      return Use.SPARES;
    }
    if (volume.getDriverMountOptions().getReadOnly()) {
      return Use.READ_ONLY;
    }
    return volume.getShared() ? Use.SHARED : Use.EXCLUSIVE;
  }

  private boolean is(String name, Use use) {
    Summary summary = byName.get(name);
    return summary != null && summary.use() == use;
  }

  /** Empty unless the volume was read. Does not block. */
  Optional<Instant> creationOf(String name) {
    return Optional.ofNullable(byName.get(name))
        .map(summary -> Instant.ofEpochMilli(summary.createdMillis()));
  }

  /** Does not block. */
  boolean isReadOnly(String name) {
    return is(name, Use.READ_ONLY);
  }

  private void forget(String name) {
    known.remove(name);
    byName.remove(name);
  }

  /** Whether the cluster has described the volume since this driver started. */
  boolean wasRead(String name) {
    return byName.containsKey(name);
  }

  @Override
  public boolean hasSpares(String name) {
    return is(name, Use.SPARES);
  }

  /** Whether the volume was shared when it was last read. Does not block. */
  boolean isShared(String name) {
    return is(name, Use.SHARED);
  }

  @Override
  public List<String> withSpares() {
    return byName.keySet().stream().filter(this::hasSpares).toList();
  }

  @Override
  public VolumeRecord get(String name) {
    try {
      VolumeRecord volume = volumes.get(name);
      remember(volume);
      return volume;
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.VOLUME_NOT_FOUND) {
        forget(name);
      } else if (e.code() == ErrorCode.PERMISSION_DENIED) {
        // The cluster checks access only to a volume that exists.
        known.add(name);
      }
      throw e;
    }
  }

  /** The names of the volumes that the driver's user may read. */
  List<String> list() {
    List<VolumeRecord> all = volumes.list();
    all.forEach(this::remember);
    return all.stream().map(VolumeRecord::getName).toList();
  }

  /** A name that is missing from the list may be newer than the list, or another user's. */
  private void refresh() {
    Set<String> unlisted = new HashSet<>(known.names());
    list().forEach(unlisted::remove);
    for (String name : unlisted) {
      try {
        var _ = get(name);
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.VOLUME_NOT_FOUND && e.code() != ErrorCode.PERMISSION_DENIED) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() {
    refresher.close();
    known.close();
  }
}
