package dev.trivet.driver.docker.spares;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.moves.Replacement;
import dev.trivet.driver.docker.failover.SwarmControl;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the spares that swarm will never place. Its scheduler gives up on a task that finds no
 * server once the service has changed, even if only by a label or an unchanged deployment. The
 * spare of a server that was away during such a change would stay pending after its return.
 *
 * <p>Source: noSuitableNode in manager/scheduler/scheduler.go of SwarmKit.
 */
final class ForgottenTasks {
  private static final Logger LOG = LoggerFactory.getLogger(ForgottenTasks.class);

  private ForgottenTasks() {}

  /**
   * Removes those that swarm would replace with the same volumes. Their replacements are newer than
   * the service, so they stay.
   */
  static void replace(ServiceView view) {
    Service service = view.service();
    // An update would wait for a removed task for ever.
    if (service == null || service.isUpdating()) {
      return;
    }
    List<Task> forgotten =
        view.tasks().stream()
            .filter(task -> task.isWanted() && task.nodeId().isEmpty() && !view.isOutdated(task))
            .filter(task -> task.createdAt().isBefore(service.updatedAt()))
            .filter(task -> Replacement.keepsVolumes(service, view.tasks(), task))
            .toList();
    if (forgotten.isEmpty()) {
      return;
    }
    try (SwarmControl control = new SwarmControl(SwarmControl.SOCKET)) {
      for (Task task : forgotten) {
        if (control.removeTask(task.id())) {
          LOG.info(
              "removed the pending task {} of service {}, so that swarm looks for a server again",
              task.id(),
              service.name());
        }
      }
    } catch (IOException | StatusRuntimeException e) {
      LOG.debug("failed to remove a pending task of {}: {}", service.name(), e.getMessage());
    }
  }
}
