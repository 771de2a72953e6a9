package dev.trivet.plugin;

import static dev.trivet.swarm.docker.internal.api.ContainerSummary.SERVICE_ID_LABEL;
import static dev.trivet.swarm.docker.internal.api.ContainerSummary.SERVICE_NAME_LABEL;
import static dev.trivet.swarm.docker.internal.api.ContainerSummary.TASK_LABEL;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.DaemonAddress;
import dev.trivet.swarm.docker.internal.api.ContainerSummary;
import dev.trivet.swarm.docker.internal.api.DockerApi;
import dev.trivet.swarm.docker.internal.api.Task;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds containers that outlive their task. In an update, swarm waits for the old container before
 * it starts the new one. After a service was removed or scaled down it does not, so a database that
 * is deployed again at once would run twice on one mount. Thread-safe.
 */
final class RemovedTasks {
  private static final Logger LOG = LoggerFactory.getLogger(RemovedTasks.class);

  /** A manager without a leader keeps a request waiting. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final DaemonAddress address;

  RemovedTasks(Path dockerSocket) {
    this.address = new DaemonAddress.Unix(dockerSocket);
  }

  /**
   * Waits until no container of a removed task has the volume on this server. It does not wait for
   * a daemon that does not respond, because that starts containers before it serves requests.
   *
   * @throws TrivetException VOLUME_IN_USE if one is left after the limit
   */
  void awaitStopped(String volume, Duration limit) {
    var _ =
        Retries.whileFailing(
            ErrorCode.VOLUME_IN_USE,
            limit,
            () -> {
              Optional<ContainerSummary> stopping = find(volume);
              if (stopping.isPresent()) {
                throw ErrorCode.VOLUME_IN_USE.exception(
                    "volume %s is in use by container %s, which has not stopped yet"
                        .formatted(volume, stopping.get().name()));
              }
              return true;
            });
  }

  private Optional<ContainerSummary> find(String volume) {
    try (Daemon daemon = new Daemon(address, TIMEOUT)) {
      DockerApi docker = new DockerApi(daemon);
      List<ContainerSummary> containers =
          docker.containers("all=1&" + Daemon.filter("volume", volume)).stream()
              .filter(container -> container.labels().containsKey(TASK_LABEL))
              .filter(container -> container.isRunning() || !container.hasStarted())
              .toList();
      boolean isManager = !containers.isEmpty() && docker.info().swarm().isManager();
      return containers.stream()
          .filter(each -> isManager ? isRemoved(each, docker) : hasSuccessor(each, containers))
          .findFirst();
    } catch (TrivetException e) {
      LOG.debug("failed to list the containers of volume {}: {}", volume, e.getMessage());
      return Optional.empty();
    }
  }

  /** A container that has not started yet can already have mounted the volume. */
  private static boolean isRemoved(ContainerSummary container, DockerApi docker) {
    return docker.swarm().tasks(Daemon.filter("id", container.label(TASK_LABEL))).stream()
        .findFirst()
        .map(task -> task.desiredState() == Task.State.REMOVE && !task.hasStopped())
        .orElse(container.isRunning());
  }

  /** A worker cannot read tasks, but it sees that a new service has the name of an old one. */
  static boolean hasSuccessor(ContainerSummary container, List<ContainerSummary> all) {
    return container.isRunning()
        && all.stream()
            .anyMatch(
                other ->
                    !other.hasStarted()
                        && other
                            .label(SERVICE_NAME_LABEL)
                            .equals(container.label(SERVICE_NAME_LABEL))
                        && !other
                            .label(SERVICE_ID_LABEL)
                            .equals(container.label(SERVICE_ID_LABEL)));
  }
}
