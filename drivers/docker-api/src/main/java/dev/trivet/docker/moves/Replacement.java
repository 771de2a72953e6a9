package dev.trivet.docker.moves;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Predicts whether swarm replaces a removed task, and in which slot. Swarm does not restart such a
 * task. It finds that the service has too few occupied slots, and fills the lowest free one. A slot
 * is occupied if it has a wanted task, or if the restart policy takes its last task for finished.
 *
 * <p>Source: reconcile in manager/orchestrator/replicated/services.go, and UpdatableTasksInSlot in
 * manager/orchestrator/restart/restart.go, of SwarmKit.
 */
public final class Replacement {
  private Replacement() {}

  /**
   * Why the removal of the task would not give an equal one in its slot.
   *
   * @param tasks all of the service's
   */
  static Optional<String> obstacle(Service service, List<Task> tasks, Task task) {
    // An update waits for its new task to run, and would wait for a removed one for ever.
    if (service.isUpdating() && !task.isRunning()) {
      return Optional.of("its update has not started the task yet");
    }
    if (service.isUpdatePaused() && !task.spec().hasSettingsOf(service.spec().task())) {
      return Optional.of("its update has failed, and a new task would have the new settings");
    }
    return vacancyObstacle(service, tasks, task).or(() -> slotObstacle(tasks, task));
  }

  /**
   * Whether swarm would replace the task with one that has the same volumes. Its slot may differ if
   * the service's settings do not use that.
   */
  public static boolean keepsVolumes(Service service, List<Task> tasks, Task task) {
    return vacancyObstacle(service, tasks, task).isEmpty()
        && !(service.container().usesSlot() && slotObstacle(tasks, task).isPresent());
  }

  /**
   * Whether a replica could get other volumes if swarm created the service's tasks again, as after
   * scaling it to zero. It would then fill the slots from 1 on.
   */
  public static boolean isRenumberedByScaling(Service service, List<Task> tasks) {
    return service.container().usesSlot()
        && tasks.stream()
            .anyMatch(task -> task.isWanted() && task.slot() > service.spec().replicas());
  }

  private static Optional<String> vacancyObstacle(Service service, List<Task> tasks, Task task) {
    List<Task> slot = tasks.stream().filter(each -> each.slot() == task.slot()).toList();
    List<Task> others = slot.stream().filter(each -> !each.id().equals(task.id())).toList();
    if (others.stream().anyMatch(Task::isWanted)
        || wantedSlots(tasks).size() > service.spec().replicas()) {
      return Optional.of("swarm is replacing or removing one of its replicas");
    }
    return others.stream().anyMatch(earlier -> mayCountAsFinished(earlier, slot))
        ? Optional.of(
            "its restart policy could take an earlier task for finished; the condition any without max_attempts avoids that")
        : Optional.empty();
  }

  /**
   * Docker's API shows neither which task swarm takes for the slot's last, nor how many restarts it
   * has counted. So every task counts, and any sign of a restart may have been the last attempt.
   */
  private static boolean mayCountAsFinished(Task earlier, List<Task> slot) {
    boolean wasRestarted =
        earlier.hasEnded()
            || slot.stream().filter(each -> each.spec().hasSettingsOf(earlier.spec())).count() > 1;
    return !earlier.spec().restartsAfterFailure()
        || (!earlier.spec().restartsAfterSuccess() && earlier.isIn(Task.State.COMPLETE))
        || (earlier.spec().maxRestartAttempts() > 0 && wasRestarted);
  }

  private static Optional<String> slotObstacle(List<Task> tasks, Task task) {
    Set<Long> wanted = wantedSlots(tasks);
    return LongStream.range(1, task.slot())
        .filter(slot -> !wanted.contains(slot))
        .mapToObj(slot -> "replica %d would return as replica %d".formatted(task.slot(), slot))
        .findFirst();
  }

  private static Set<Long> wantedSlots(List<Task> tasks) {
    return tasks.stream().filter(Task::isWanted).map(Task::slot).collect(Collectors.toSet());
  }
}
