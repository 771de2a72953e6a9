package dev.trivet.plugin.internal.spares;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.DaemonAddress;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Service;
import dev.trivet.swarm.docker.SwarmNode;
import dev.trivet.swarm.docker.Task;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Requests to this server's Docker daemon. Each has a connection of its own, so it is thread-safe.
 * Failures are DOCKER_FAILED.
 */
final class LocalDocker {
  /** A manager without a leader keeps a request waiting. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final String TASK_LABEL = "com.docker.swarm.task.id";
  private static final String SERVICE_LABEL = "com.docker.swarm.service.id";

  private final DaemonAddress address;

  /**
   * This server in its swarm.
   *
   * @param id empty if it is in none
   */
  record Self(String id, boolean isManager) {}

  /** A running container of a service. */
  record RunningTask(String containerId, String taskId, String serviceId) {}

  LocalDocker(Path socket) {
    this.address = new DaemonAddress.Unix(socket);
  }

  /** Whether a request failed because no daemon listens, and not because that is slow. */
  static boolean isDaemonGone(TrivetException failure) {
    return failure.getCause() instanceof SocketException;
  }

  Self self() {
    Json swarm = get("/info").at("Swarm");
    if (swarm.text("LocalNodeState").equals("inactive")) {
      return new Self("", false);
    }
    if (swarm.text("NodeID").isEmpty()) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "this server's swarm is " + swarm.text("LocalNodeState"));
    }
    return new Self(swarm.text("NodeID"), swarm.flag("ControlAvailable"));
  }

  /** As HOST:PORT. */
  List<String> managerAddresses() {
    return get("/info").at("Swarm", "RemoteManagers").list().stream()
        .map(manager -> manager.text("Addr"))
        .toList();
  }

  /**
   * The tasks on a server that have the volume and whose container may be yet to start, oldest
   * first.
   */
  List<Task> startingTasks(String serverId, String volume) {
    return tasks("node", serverId).stream()
        .filter(task -> !ServiceView.hasStopped(task) && !task.state().equals("running"))
        .filter(task -> ServiceView.volumesOf(task).contains(volume))
        .sorted(Comparator.comparing(ServiceView::createdAt))
        .toList();
  }

  @Nullable Service service(String id) {
    try (Daemon daemon = new Daemon(address, TIMEOUT)) {
      Json found = daemon.find("/services/" + id);
      return found == null ? null : new Service(found);
    }
  }

  /** The service is read last, so that it is not older than any of the tasks. */
  ServiceView view(String serviceId) {
    long requested = System.nanoTime();
    List<SwarmNode> servers = get("/nodes").list().stream().map(SwarmNode::new).toList();
    List<Task> tasks;
    try {
      tasks = tasks("service", serviceId);
    } catch (TrivetException e) {
      // Docker rejects a filter for a service that was removed.
      if (service(serviceId) != null) {
        throw e;
      }
      tasks = List.of();
    }
    return new ServiceView(service(serviceId), tasks, servers, requested);
  }

  /**
   * Needs no swarm. It lists, because Docker locks a container against inspection while it starts.
   */
  boolean hasStarted(String taskId) {
    return get("/containers/json?all=1&" + Daemon.filter("label", TASK_LABEL + "=" + taskId))
        .list()
        .stream()
        .anyMatch(container -> !container.text("State").equals("created"));
  }

  List<RunningTask> runningWith(String volume) {
    return get("/containers/json?" + Daemon.filter("volume", volume)).list().stream()
        .filter(container -> container.has("Labels", TASK_LABEL))
        .map(
            container ->
                new RunningTask(
                    container.text("Id"),
                    container.text("Labels", TASK_LABEL),
                    container.text("Labels", SERVICE_LABEL)))
        .toList();
  }

  /** Stops a container as swarm does, and waits for it. */
  void stop(String containerId, Duration grace) {
    try (Daemon daemon = new Daemon(address, grace.plusMinutes(1))) {
      var _ =
          daemon.require(
              "POST", "/containers/%s/stop?t=%d".formatted(containerId, grace.toSeconds()), null);
    }
  }

  private List<Task> tasks(String filter, String value) {
    return get("/tasks?" + Daemon.filter(filter, value)).list().stream().map(Task::new).toList();
  }

  private Json get(String path) {
    try (Daemon daemon = new Daemon(address, TIMEOUT)) {
      return daemon.get(path);
    }
  }
}
