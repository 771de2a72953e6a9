package dev.trivet.plugin.agent;

import dev.trivet.plugin.VolumeStatus;
import dev.trivet.swarm.docker.Json;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Watches the containers that use volumes. It restarts those whose mount is dead, which Docker does
 * not notice. It also reports options that an existing volume does not have, because Docker passes
 * options to the driver only for a new volume.
 */
final class VolumeUsers {
  private static final String TASK_LABEL = "com.docker.swarm.task.id";

  /** One run of a container. */
  private record Run(String id, String startedAt) {}

  private final DockerEngine engine;
  private final Consumer<String> log;

  // Both hold only runs of the last check.
  private Set<Run> suspects = Set.of();
  private Set<Run> checked = Set.of();

  VolumeUsers(DockerEngine engine, Consumer<String> log) {
    this.engine = engine;
    this.log = log;
  }

  /** The names of a container's Trivet volumes. */
  static List<String> volumesOf(Json container) {
    return container.list("Mounts").stream()
        .filter(mount -> mount.text("Driver").equals(DriverContainer.DRIVER))
        .map(mount -> mount.text("Name"))
        .toList();
  }

  /** A container is restarted when two checks in a row find it on a dead mount. */
  void check() throws IOException {
    Set<Run> previous = suspects;
    Set<Run> seen = new HashSet<>();
    suspects = new HashSet<>();
    Map<String, Json> volumes = new HashMap<>();
    for (Json listed : engine.get("/containers/json").list()) {
      Json container =
          volumesOf(listed).isEmpty()
              ? null
              : engine.find("/containers/" + listed.text("Id") + "/json");
      if (container == null
          || !container.flag("State", "Running")
          || container.flag("State", "Restarting")) {
        continue;
      }
      Run run = new Run(container.text("Id"), container.text("State", "StartedAt"));
      seen.add(run);
      for (String name : volumesOf(container)) {
        Json volume =
            volumes.containsKey(name) ? volumes.get(name) : engine.find("/volumes/" + name);
        if (volume == null) {
          continue;
        }
        volumes.put(name, volume);
        if (!checked.contains(run)) {
          reportOptions(container, volume);
        }
        if (isOnDeadMount(run, volume) && suspects.add(run) && previous.contains(run)) {
          restart(container, name);
        }
      }
    }
    checked = seen;
  }

  /** Whether the next check may restart a container, and so should come soon. */
  boolean hasSuspects() {
    return !suspects.isEmpty();
  }

  private static boolean isOnDeadMount(Run run, Json volume) {
    String mountedAt = volume.textFields("Status").get(VolumeStatus.MOUNTED_AT);
    try {
      return mountedAt != null
          && (mountedAt.isEmpty()
              || Instant.parse(mountedAt).isAfter(Instant.parse(run.startedAt())));
    } catch (DateTimeParseException _) {
      return false;
    }
  }

  /** There is no graceful stop, because the program cannot write any more. */
  private void restart(Json container, String volume) {
    log.accept(
        "restarting container %s: its mount of volume %s is dead"
            .formatted(nameOf(container), volume));
    // Swarm replaces a task whose container has ended, and would not know of a restarted one.
    boolean isTask = container.textFields("Config", "Labels").containsKey(TASK_LABEL);
    try {
      engine.post("/containers/" + container.text("Id") + (isTask ? "/kill" : "/restart?t=0"), "");
    } catch (IOException e) {
      log.accept("failed to restart container " + nameOf(container) + ": " + e.getMessage());
    }
  }

  private void reportOptions(Json container, Json volume) {
    String name = volume.text("Name");
    // Docker keeps with the volume the options that it saw first on this server.
    Map<String, String> options =
        container.list("HostConfig", "Mounts").stream()
            .filter(mount -> mount.text("Source").equals(name))
            .map(mount -> mount.textFields("VolumeOptions", "DriverConfig", "Options"))
            .findFirst()
            .orElse(volume.textFields("Options"));
    String conflict = VolumeStatus.conflict(name, options, volume.textFields("Status"));
    if (conflict != null) {
      log.accept(
          "WARNING: the options of container %s for volume %s were not applied: %s"
              .formatted(nameOf(container), name, conflict));
    }
  }

  private static String nameOf(Json container) {
    return container.text("Name").replaceFirst("^/", "");
  }
}
