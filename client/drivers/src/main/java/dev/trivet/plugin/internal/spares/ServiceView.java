package dev.trivet.plugin.internal.spares;

import dev.trivet.swarm.docker.Service;
import dev.trivet.swarm.docker.SwarmNode;
import dev.trivet.swarm.docker.Task;
import java.time.Instant;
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
    return service != null && isUpdating(service);
  }

  static boolean isUpdating(Service service) {
    return service.json().text("UpdateStatus", "State").matches("updating|rollback_started");
  }

  /**
   * Whether the task has other settings than the service, or the running update is to replace it.
   */
  boolean isOutdated(Task task) {
    if (service == null
        || !service.isCurrent(task)
        || task.json().number("Spec", "ForceUpdate")
            != service.json().number("Spec", "TaskTemplate", "ForceUpdate")) {
      return true;
    }
    String started = service.json().text("UpdateStatus", "StartedAt");
    return isUpdating() && !started.isEmpty() && createdAt(task).isBefore(Instant.parse(started));
  }

  /** The tasks that the swarm wants on a server that is up, oldest first. */
  List<Task> placed() {
    return tasks.stream()
        .filter(task -> task.isWanted() && !hasStopped(task))
        .filter(
            task ->
                servers.stream()
                    .anyMatch(server -> server.id().equals(task.nodeId()) && !server.isDown()))
        .sorted(Comparator.comparing(ServiceView::createdAt))
        .toList();
  }

  static Instant createdAt(Task task) {
    return Instant.parse(task.json().text("CreatedAt"));
  }

  static boolean hasStopped(Task task) {
    return task.hasEnded() || task.state().matches("shutdown|orphaned|remove");
  }

  /**
   * The Trivet volumes that a task may have, by name. Templates are left out: they name a volume
   * for each task.
   */
  static List<String> volumesOf(Task task) {
    return task.json().list("Spec", "ContainerSpec", "Mounts").stream()
        .filter(mount -> mount.text("Type").equals("volume"))
        .map(mount -> mount.text("Source"))
        .filter(name -> !name.isEmpty() && !name.contains("{{"))
        .distinct()
        .sorted()
        .toList();
  }
}
