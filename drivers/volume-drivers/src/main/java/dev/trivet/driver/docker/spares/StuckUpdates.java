package dev.trivet.driver.docker.spares;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends an update of swarm's that waits for a spare to run. It would wait for ever, and take any
 * later failure of that spare for a failure of the new version, which it may then roll back.
 */
final class StuckUpdates {
  private static final Logger LOG = LoggerFactory.getLogger(StuckUpdates.class);

  private StuckUpdates() {}

  /** Whether the service is still being updated although its new settings run. */
  static boolean hasNothingToWaitFor(ServiceView view) {
    List<Task> running = view.placed().stream().filter(Task::isRunning).toList();
    return view.isUpdating() && !running.isEmpty() && running.stream().noneMatch(view::isOutdated);
  }

  /** Swarm abandons an update for any change of the service, and a label replaces no task. */
  static void end(LocalDocker docker, Service service) {
    docker.touch(service);
    LOG.info(
        "ended the update of service {}, which runs, because swarm was waiting for a spare",
        service.name());
  }
}
