package dev.trivet.plugin.internal.spares;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.TrivetException;
import dev.trivet.swarm.docker.internal.api.Service;
import dev.trivet.swarm.docker.internal.api.Task;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a container that has a volume with spares when swarm updates its service. Swarm may begin
 * with a spare, and would wait for that to run before it stops the next replica. Confined to one
 * thread.
 */
final class OutdatedHolders {
  private static final Logger LOG = LoggerFactory.getLogger(OutdatedHolders.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(10);

  private final LocalDocker docker;
  private final Supplier<List<String>> heldVolumes;

  /** The containers that are being stopped, each by a thread of its own. */
  private final Set<String> stopping = ConcurrentHashMap.newKeySet();

  /**
   * @param heldVolumes the volumes with spares that this server has mounted
   */
  OutdatedHolders(LocalDocker docker, Supplier<List<String>> heldVolumes) {
    this.docker = docker;
    this.heldVolumes = heldVolumes;
  }

  /** Runs until the thread is interrupted. */
  void run() {
    try {
      while (true) {
        Thread.sleep(INTERVAL);
        for (String volume : heldVolumes.get()) {
          try {
            docker.runningWith(volume).forEach(this::check);
          } catch (TrivetException e) {
            LOG.debug("failed to ask Docker about volume {}: {}", volume, e.getMessage());
          }
        }
      }
    } catch (InterruptedException _) {
      // The driver was closed.
    }
  }

  private void check(LocalDocker.RunningTask running) {
    Service service = docker.service(running.serviceId());
    if (service == null || !service.isUpdating()) {
      return;
    }
    ServiceView view = docker.view(running.serviceId());
    view.task(running.taskId())
        .filter(task -> mustStop(view, task) && stopping.add(running.containerId()))
        .ifPresent(
            task ->
                Thread.ofVirtual()
                    .name("outdated-holder")
                    .start(() -> stop(running.containerId(), task)));
  }

  /** It keeps running until a new task has got as far as its volume or its image. */
  static boolean mustStop(ServiceView view, Task holder) {
    return view.isUpdating()
        && holder.isWanted()
        && view.isOutdated(holder)
        && view.placed().stream()
            .anyMatch(
                task ->
                    !view.isOutdated(task)
                        && task.isIn(Task.State.PREPARING, Task.State.READY, Task.State.STARTING));
  }

  private void stop(String containerId, Task task) {
    Duration grace = Objects.requireNonNullElse(task.container().stopGracePeriod(), DEFAULT_GRACE);
    LOG.info(
        getMarker("OutdatedHolders.stopping"),
        "stopping task {}, because its service is being updated",
        task.id());
    try {
      docker.stop(containerId, grace);
    } catch (TrivetException e) {
      LOG.warn(
          getMarker("OutdatedHolders.stop-failed"),
          "failed to stop task {}: {}",
          task.id(),
          e.getMessage());
    } finally {
      stopping.remove(containerId);
    }
  }
}
