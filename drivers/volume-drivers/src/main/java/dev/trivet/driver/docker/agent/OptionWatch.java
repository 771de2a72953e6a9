package dev.trivet.driver.docker.agent;

import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.driver.docker.VolumeOptions;
import dev.trivet.errors.TrivetException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Applies the volume options of each running container once, and stops a container whose options
 * its volume cannot take. On a manager, a task's Mount has usually done so before.
 */
final class OptionWatch {
  /** As {@link VolumeOptions#apply}. */
  interface Volumes {
    VolumeOptions.Result apply(MountSpec mount, boolean isNew);
  }

  private final DockerApi docker;
  private final Volumes volumes;
  private final Instant since;
  private final Consumer<String> log;

  /** The ids of those running containers that need no further look. */
  private final Set<String> settled = new HashSet<>();

  /**
   * @param since a container that started earlier was another driver's concern
   */
  OptionWatch(DockerApi docker, Volumes volumes, Instant since, Consumer<String> log) {
    this.docker = docker;
    this.volumes = volumes;
    this.since = since;
    this.log = log;
  }

  void check(List<ContainerSummary> running) {
    settled.retainAll(running.stream().map(ContainerSummary::id).toList());
    for (ContainerSummary listed : running) {
      if (!settled.contains(listed.id()) && !VolumeUsers.volumesOf(listed.mounts()).isEmpty()) {
        DockerContainer container = docker.findContainer(listed.id());
        if (container != null && container.state().isSteady() && settle(container)) {
          settled.add(listed.id());
        }
      }
    }
  }

  private boolean settle(DockerContainer container) {
    boolean isNew = container.state().startedAt().isAfter(since);
    List<String> names = VolumeUsers.volumesOf(container.mounts());
    Set<VolumeOptions.Result> results = new HashSet<>();
    try {
      container.requestedMounts().stream()
          .filter(mount -> names.contains(mount.source()))
          .forEach(mount -> results.add(volumes.apply(mount, isNew)));
    } catch (TrivetException e) {
      if (!isNew) {
        return true;
      }
      log.accept("stopping container %s: %s".formatted(container.name(), e.getMessage()));
      docker.kill(container.id());
      return false;
    }
    if (results.contains(VolumeOptions.Result.NEEDS_NEW_MOUNT)) {
      log.accept(
          "restarting container %s: the option shared of its volume has changed"
              .formatted(container.name()));
      docker.restart(container);
    }
    return !results.contains(VolumeOptions.Result.POSTPONED);
  }
}
