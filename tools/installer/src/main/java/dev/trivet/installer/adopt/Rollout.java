package dev.trivet.installer.adopt;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.Task;
import dev.trivet.installer.commands.SpareServices;
import dev.trivet.installer.deployment.SwarmSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Watches the services of a stack that was just deployed. */
public final class Rollout {
  /** Without a health check, a task that is about to crash also counts as running. */
  private static final Duration STABLE = Duration.ofSeconds(5);

  private final SwarmSession session;
  private final String stack;
  private final Predicate<String> isAwaited;
  private final Map<String, Long> runningSince = new HashMap<>();

  /** Watches those whose names pass the test. */
  public Rollout(SwarmSession session, String stack, Predicate<String> isAwaited) {
    this.isAwaited = isAwaited;
    this.session = session;
    this.stack = stack;
  }

  /** Empty once every service runs, or as a job has ended. */
  public List<String> problems() {
    return OldContainers.servicesOf(session, stack).stream()
        .filter(service -> isAwaited.test(service.name()))
        .flatMap(this::problemOf)
        .toList();
  }

  private Stream<String> problemOf(Service service) {
    List<Task> tasks = session.swarm().tasks(service).stream().filter(service::isCurrent).toList();
    boolean isJob = !service.spec().task().restartsAfterSuccess();
    long now = System.nanoTime();
    List<Task> ready = new ArrayList<>();
    for (Task task : tasks) {
      if ((isJob && task.state() == Task.State.COMPLETE)
          || (task.isRunning()
              && now - runningSince.computeIfAbsent(task.id(), _ -> now) >= STABLE.toNanos())) {
        ready.add(task);
      }
    }

    long wanted =
        service.spec().mode() == ServiceSpec.Mode.REPLICATED
            ? service.spec().replicas()
            : Math.max(1, tasks.stream().filter(Task::isWanted).count());
    if (ready.size() >= wanted
        || (!ready.isEmpty() && SpareServices.hasSpares(session.manager(), service))) {
      return Stream.of();
    }
    Optional<Task> informative =
        tasks.stream().filter(Task::hasEnded).findFirst().or(() -> tasks.stream().findFirst());
    return Stream.of(
        service.name() + " is " + informative.map(Task::describe).orElse("not scheduled"));
  }
}
