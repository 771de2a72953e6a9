package dev.trivet.driver.docker.spares;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.swarm.RollbackTarget;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Requests to this server's Docker daemon. Each has a connection of its own, so it is thread-safe.
 * Failures are DOCKER_FAILED.
 */
public final class LocalDocker {
  /** A manager without a leader keeps a request waiting. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final Path socket;

  /**
   * This server in its swarm.
   *
   * @param id empty if it is in none
   */
  public record Self(String id, boolean isManager) {}

  /** A running container of a service. */
  record RunningTask(String containerId, String taskId, String serviceId) {}

  public LocalDocker(Path socket) {
    this.socket = socket;
  }

  /**
   * False once the daemon shuts down. Under systemd its socket stays open, so connections are then
   * not rejected, but get no response even to the cheapest request.
   */
  boolean acceptsRequests() {
    try {
      var _ = Daemon.connectingEachTime(socket, TIMEOUT).send("GET", "/_ping", null);
      return true;
    } catch (TrivetException _) {
      return false;
    }
  }

  /** Whether a request failed because it needs a manager. */
  static boolean isFromWorker(TrivetException failure) {
    return String.valueOf(failure.getMessage()).contains("not a swarm manager");
  }

  public Self self() {
    DockerInfo.Membership swarm = docker().info().swarm();
    if (swarm.isInactive()) {
      return new Self("", false);
    }
    if (swarm.nodeId().isEmpty()) {
      throw ErrorCode.DOCKER_FAILED.exception("this server's swarm is " + swarm.state());
    }
    return new Self(swarm.nodeId(), swarm.isManager());
  }

  List<Service> services() {
    return docker().swarm().services();
  }

  /** Changes the service and changes it back, unless it has changed since it was read. */
  void touch(Service service) {
    RollbackTarget.leave(
        docker().swarm(),
        service.id(),
        RollbackTarget.of(service),
        current -> current.spec().document().equals(service.spec().document()));
  }

  /**
   * The tasks on a server that have the volume and whose container may be yet to start, oldest
   * first. Those that the swarm has given up come last, because Docker may have abandoned them
   * before their Mount.
   */
  public List<Task> startingTasks(String serverId, String volume) {
    return tasks("node", serverId).stream()
        .filter(task -> !task.hasStopped() && task.state() != Task.State.RUNNING)
        .filter(task -> ServiceView.volumesOf(task).contains(volume))
        .sorted(
            Comparator.comparing((Task task) -> !task.isWanted()).thenComparing(Task::createdAt))
        .toList();
  }

  @Nullable Service service(String id) {
    return docker().swarm().findService(id);
  }

  /** The service is read last, so that it is not older than any of the tasks. */
  ServiceView view(String serviceId) {
    long requested = System.nanoTime();
    List<SwarmNode> servers = docker().swarm().nodes();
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
    String query = "all=1&" + Daemon.filter("label", ContainerSummary.TASK_LABEL + "=" + taskId);
    return docker().containers(query).stream().anyMatch(ContainerSummary::hasStarted);
  }

  List<RunningTask> runningWith(String volume) {
    return docker().containers(Daemon.filter("volume", volume)).stream()
        .filter(container -> container.labels().containsKey(ContainerSummary.TASK_LABEL))
        .map(container ->
            new RunningTask(
                container.id(),
                container.label(ContainerSummary.TASK_LABEL),
                container.label(ContainerSummary.SERVICE_ID_LABEL)))
        .toList();
  }

  /** Stops a container as swarm does, and waits for it. */
  void stop(String containerId, Duration grace) {
    new DockerApi(Daemon.connectingEachTime(socket, grace.plusMinutes(1)))
        .change("/containers/%s/stop?t=%d".formatted(containerId, grace.toSeconds()), null);
  }

  private List<Task> tasks(String filter, String value) {
    return docker().swarm().tasks(Daemon.filter(filter, value));
  }

  private DockerApi docker() {
    return new DockerApi(Daemon.connectingEachTime(socket, TIMEOUT));
  }
}
