package dev.trivet.installer.commands;

import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.swarm.SwarmSurvey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds the services that should run and do not, and the updates that do not end. */
public final class ServiceOutages {
  /** A new task may take this long, as for pulling its image. */
  private static final Duration START = Duration.ofMinutes(1);

  /** A task that replaces a failed one counts as running once it is this old. */
  private static final Duration STEADY = Duration.ofSeconds(15);

  private static final Duration UPDATE = Duration.ofMinutes(10);

  private ServiceOutages() {}

  /** For {@code trivet swarm status}. */
  public static List<String> problems(DockerApi manager) {
    Instant now = manager.info().systemTime();
    Map<String, List<Task>> tasks =
        manager.swarm().tasks(DockerApi.ALL).stream()
            .collect(Collectors.groupingBy(Task::serviceId));
    return manager.swarm().services().stream()
        .filter(service -> !SwarmSurvey.isOwn(service))
        .flatMap(
            service -> problem(service, tasks.getOrDefault(service.id(), List.of()), now).stream())
        .sorted()
        .toList();
  }

  /**
   * @param tasks newest first
   */
  static Optional<String> problem(Service service, List<Task> tasks, Instant now) {
    String next = "; see 'docker service ps --no-trunc %s'".formatted(service.name());
    if (isDown(service, tasks, now)) {
      return Optional.of("the service " + service.name() + " is not running" + next);
    }
    boolean isStuck =
        service.isUpdating()
            && !tasks.isEmpty()
            && tasks.stream()
                .noneMatch(
                    task -> isYounger(task, UPDATE.plus(service.spec().updateWatchTime()), now));
    return isStuck
        ? Optional.of("the update of the service " + service.name() + " makes no progress" + next)
        : Optional.empty();
  }

  private static boolean isDown(Service service, List<Task> tasks, Instant now) {
    // Under another restart policy, a task may have finished its work.
    if (service.spec().replicas() == 0
        || !service.spec().task().restartsAfterSuccess()
        || tasks.isEmpty()) {
      return false;
    }
    boolean isCrashing =
        tasks.stream().filter(task -> task.hasEnded() && isYounger(task, START, now)).count() >= 2;
    if (tasks.stream()
        .anyMatch(task -> task.isRunning() && !(isCrashing && isYounger(task, STEADY, now)))) {
      return false;
    }
    return isCrashing
        || tasks.stream().noneMatch(task -> task.isWanted() && isYounger(task, START, now));
  }

  private static boolean isYounger(Task task, Duration age, Instant now) {
    return task.createdAt().isAfter(now.minus(age));
  }
}
