package dev.trivet.driver.docker.spares;

import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a swarm manager said about one service at one moment.
 *
 * @param service null if it was removed
 * @param requestedNanos the monotonic clock before the first request
 */
record ServiceView(
    @Nullable Service service, List<Task> tasks, List<SwarmNode> servers, long requestedNanos) {
  Optional<Task> task(String id) {
    return tasks.stream().filter(task -> task.id().equals(id)).findFirst();
  }

  /** Swarm ends a container's name with the id of its task. */
  Optional<Task> taskOfContainer(String name) {
    return task(name.substring(name.lastIndexOf('.') + 1));
  }

  boolean isUpdating() {
    return service != null && service.isUpdating();
  }

  /**
   * Whether the task has other settings than the service. Swarm also updates for a new registry
   * login, which is no reason to restart anything.
   */
  boolean isOutdated(Task task) {
    return service == null || !task.spec().hasSettingsOf(service.spec().task());
  }

  /** The tasks that the swarm wants on a server that is up, oldest first. */
  List<Task> placed() {
    return tasks.stream()
        .filter(task -> task.isWanted() && !task.hasStopped())
        .filter(task ->
            servers.stream()
                .anyMatch(server -> server.id().equals(task.nodeId()) && !server.isDown()))
        .sorted(Comparator.comparing(Task::createdAt))
        .toList();
  }

  /**
   * The Trivet volumes that a task may have, by name. Templates are left out: they name a volume
   * for each task.
   */
  static List<String> volumesOf(Task task) {
    return task.container().mounts().stream()
        .filter(MountSpec::isVolume)
        .map(MountSpec::source)
        .filter(name -> !name.isEmpty() && !name.contains("{{"))
        .distinct()
        .sorted()
        .toList();
  }
}
