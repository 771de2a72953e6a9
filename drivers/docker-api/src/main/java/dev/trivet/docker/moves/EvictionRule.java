package dev.trivet.docker.moves;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.moves.Decision.Action;
import dev.trivet.docker.swarm.LocalMarks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The one rule for which tasks an eviction removes: those that swarm will replace, in the same
 * slot, on a server where they fit and have their data. The server may be back in a moment, so any
 * other task is better off waiting for swarm.
 */
public final class EvictionRule {
  private static final String LABEL = "dev.trivet.failover";

  private final SwarmView view;
  private final List<SwarmNode> targets;

  /** Has each task without a server on all that swarm may choose for it. */
  private final Capacity atWorst;

  /** Has each such task on one of them. */
  private final Capacity atBest;

  private EvictionRule(SwarmView view, List<SwarmNode> targets) {
    this.view = view;
    this.targets = targets;
    this.atWorst = new Capacity(view);
    this.atBest = new Capacity(view);
  }

  /**
   * Decides about each task that swarm wants on the server. Any of the removals can be made, in any
   * order, and the others stay right.
   *
   * @param isLost whether the server with this id is lost too
   */
  public static List<Decision> decide(SwarmView view, String serverId, Predicate<String> isLost) {
    EvictionRule rule =
        new EvictionRule(
            view,
            view.servers().stream()
                .filter(server -> !server.id().equals(serverId) && !isLost.test(server.id()))
                .filter(EvictionRule::takesTasks)
                .toList());
    // Every manager decides, so all need the same order.
    List<Service> services =
        view.services().stream().sorted(Comparator.comparing(Service::name)).toList();
    for (Service service : services) {
      rule.wantedOn("", service).forEach(task -> rule.reserve(service, task));
    }
    List<Decision> decisions = new ArrayList<>();
    for (Service service : services) {
      rule.wantedOn(serverId, service).forEach(task -> decisions.add(rule.decide(service, task)));
    }
    return decisions;
  }

  private Decision decide(Service service, Task task) {
    Optional<String> reason =
        exemption(service.spec())
            .or(() -> Replacement.obstacle(service, view.tasksOf(service), task))
            .or(() -> LocalData.obstacle(service, view.footprintOf(service)))
            .or(() -> lackOfRoom(service, task));
    if (reason.isPresent()) {
      return new Decision(service, task, Action.LEAVE_TO_SWARM, reason.get());
    }
    boolean isCertain = !withRoom(atWorst, service, task).isEmpty();
    reserve(service, task);
    return new Decision(service, task, isCertain ? Action.REMOVE : Action.LOOK_AGAIN, "");
  }

  /**
   * Why swarm would not start the task on this server, once the service's other tasks have left it.
   */
  public static Optional<String> obstacleOn(
      SwarmView view, Service service, Task task, SwarmNode server) {
    if (!server.isUsable()) {
      return Optional.of("its state is " + server.state());
    }
    List<Task> others =
        view.tasks().stream().filter(each -> !each.serviceId().equals(service.id())).toList();
    return new Capacity(new SwarmView(view.servers(), view.services(), others, view.footprints()))
        .obstacle(service, task, server);
  }

  /** After an election, a server's status is unknown until it has reported to the new leader. */
  private static boolean takesTasks(SwarmNode server) {
    return server.availability().equals("active") && !server.isDown();
  }

  private List<Task> wantedOn(String serverId, Service service) {
    return view.tasksOf(service).stream()
        .filter(task -> task.nodeId().equals(serverId) && task.isWanted() && !task.hasStopped())
        .sorted(Comparator.comparingLong(Task::slot))
        .toList();
  }

  private static Optional<String> exemption(ServiceSpec spec) {
    if (spec.mode() != ServiceSpec.Mode.REPLICATED) {
      return Optional.of("it is a global service or a job");
    }
    if (LocalMarks.valuesOf(spec, LABEL).stream().anyMatch(LocalMarks::isNo)) {
      return Optional.of("it has the label " + LABEL + "=false");
    }
    if (LocalMarks.of(spec).isWholeService()) {
      return Optional.of("it has the label " + LocalMarks.LABEL + "=true");
    }
    // Swarm would replace a removed task in spite of that.
    return spec.task().restartsAfterFailure()
        ? Optional.empty()
        : Optional.of("its restart condition is none");
  }

  private Optional<String> lackOfRoom(Service service, Task task) {
    if (targets.isEmpty()) {
      return Optional.of("no other server is active");
    }
    if (!withRoom(atBest, service, task).isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        targets.stream()
            .map(server ->
                server.hostname() + ": " + atBest.obstacle(service, task, server).orElseThrow())
            .collect(Collectors.joining("; ", "no other server can run it (", ")")));
  }

  private List<SwarmNode> withRoom(Capacity capacity, Service service, Task task) {
    return targets.stream()
        .filter(server -> capacity.obstacle(service, task, server).isEmpty())
        .toList();
  }

  /** Counts a task for which swarm has yet to choose a server. */
  private void reserve(Service service, Task task) {
    withRoom(atBest, service, task).stream()
        .findFirst()
        .ifPresent(server -> atBest.add(service, server));
    targets.stream()
        .filter(server -> atWorst.hadRoom(service, task, server))
        .forEach(server -> atWorst.add(service, server));
  }
}
