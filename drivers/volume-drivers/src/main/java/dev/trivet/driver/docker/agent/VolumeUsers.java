package dev.trivet.driver.docker.agent;

import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.driver.docker.VolumeStatus;
import dev.trivet.errors.TrivetException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Restarts the containers whose mount is dead, which Docker does not notice. */
final class VolumeUsers {

  /** One run of a container. */
  private record Run(String id, Instant startedAt) {}

  private final DockerApi docker;
  private final Consumer<String> log;

  /** Of the last check. */
  private Set<Run> suspects = Set.of();

  VolumeUsers(DockerApi docker, Consumer<String> log) {
    this.docker = docker;
    this.log = log;
  }

  /** The names of a container's Trivet volumes. */
  static List<String> volumesOf(List<MountPoint> mounts) {
    return mounts.stream()
        .filter(mount -> mount.driver().equals(DriverContainer.DRIVER))
        .map(MountPoint::name)
        .toList();
  }

  /** A container is restarted when two checks in a row find it on a dead mount. */
  void check(List<ContainerSummary> running) {
    Set<Run> previous = suspects;
    suspects = new HashSet<>();
    Map<String, DockerVolume> volumes = new HashMap<>();
    for (ContainerSummary listed : running) {
      DockerContainer container =
          volumesOf(listed.mounts()).isEmpty() ? null : docker.findContainer(listed.id());
      if (container == null || !container.state().isSteady()) {
        continue;
      }
      Run run = new Run(container.id(), container.state().startedAt());
      for (String name : volumesOf(container.mounts())) {
        DockerVolume volume =
            volumes.containsKey(name) ? volumes.get(name) : docker.findVolume(name);
        if (volume == null) {
          continue;
        }
        volumes.put(name, volume);
        if (isOnDeadMount(run, volume) && suspects.add(run) && previous.contains(run)) {
          restart(container, name);
        }
      }
    }
  }

  /** Whether the next check may restart a container, and so should come soon. */
  boolean hasSuspects() {
    return !suspects.isEmpty();
  }

  private static boolean isOnDeadMount(Run run, DockerVolume volume) {
    String mountedAt = volume.status().get(VolumeStatus.MOUNTED_AT);
    try {
      return mountedAt != null
          && (mountedAt.isEmpty() || Instant.parse(mountedAt).isAfter(run.startedAt()));
    } catch (DateTimeParseException _) {
      return false;
    }
  }

  /** There is no graceful stop, because the program cannot write any more. */
  private void restart(DockerContainer container, String volume) {
    log.accept(
        "restarting container %s: its mount of volume %s is dead"
            .formatted(container.name(), volume));
    try {
      docker.restart(container);
    } catch (TrivetException e) {
      log.accept("failed to restart container " + container.name() + ": " + e.getMessage());
    }
  }
}
