package dev.trivet.installer.commands;

import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.Members;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.SwarmSetup;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code trivet swarm maintenance}: takes one server out of service, and brings it back. */
public final class Maintenance {
  private final SwarmSession session;
  private final Steps progress;
  private final Deployment deployment;
  private final SwarmNode node;
  private final Server server;

  /** Finds the server by its host name or address. */
  public Maintenance(SwarmSession session, String serverName) {
    this.session = session;
    this.progress = session.progress();
    this.deployment = Deployment.require(session);
    this.node = find(deployment, serverName.strip());
    this.server = Server.of(node);
  }

  private static SwarmNode find(Deployment deployment, String name) {
    List<SwarmNode> named =
        deployment.servers().stream()
            .filter(each -> each.hostname().equalsIgnoreCase(name) || each.address().equals(name))
            .toList();
    List<SwarmNode> found =
        named.size() > 1 ? named.stream().filter(each -> !each.isDown()).toList() : named;
    if (found.size() != 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' does not name one server; the swarm has %s"
              .formatted(
                  name,
                  deployment.servers().stream()
                      .map(each -> Server.of(each).toString())
                      .collect(Collectors.joining(", "))));
    }
    return found.getFirst();
  }

  public Server server() {
    return server;
  }

  /**
   * Returns once the server may go down. Throws CHECK_FAILED if the others cannot do without it.
   */
  public void start() {
    requireNone(swarmProblems(deployment, node));
    try (ClusterConnection cluster = new ClusterConnection(session, deployment)) {
      new Nodes(session, cluster).awaitLogin();
      requireSpare(cluster);
      moveLeadership(cluster);
      progress.change(
          "drain " + server,
          () -> {
            drain();
            // Meanwhile, another server may have failed or been drained.
            requireNone(swarmProblems(Deployment.read(session.swarm()), node));
            requireSpare(cluster);
          });
    }
  }

  /** Returns once the server's driver serves and all nodes have their data. */
  public void end() {
    progress.change("activate " + server, () -> setAvailability("active"));
    progress.await(
        server + " is ready",
        () -> {
          SwarmNode now = new SwarmSetup(session).nodeOf(server);
          return now.isUsable() ? List.of() : List.of("it is '" + now.state() + "'");
        });
    try (ClusterConnection cluster = new ClusterConnection(session, deployment)) {
      Nodes nodes = new Nodes(session, cluster);
      deployment.numberOn(node).ifPresent(nodes::awaitRunning);
      nodes.awaitLogin();
      nodes.awaitHealthy(deployment.numbers());
    }
    if (deployment.agent() != null) {
      new Drivers(session).await(other -> other.id().equals(node.id()));
    }
  }

  /** What keeps the swarm from doing without this server. */
  static List<String> swarmProblems(Deployment deployment, SwarmNode leaving) {
    List<String> problems = new ArrayList<>();
    List<SwarmNode> others =
        deployment.servers().stream().filter(each -> !each.id().equals(leaving.id())).toList();
    long managers = deployment.servers().stream().filter(SwarmNode::isManager).count();
    // A drained manager may be switched off at any moment.
    long remaining =
        others.stream().filter(each -> each.isReachableManager() && isInService(each)).count();
    if (leaving.isManager() && remaining * 2 <= managers) {
      problems.add(
          "only %d of the swarm's %d managers would remain in service"
              .formatted(remaining, managers));
    }
    if (deployment.numberOn(leaving).isPresent()) {
      others.stream()
          .filter(each -> deployment.numberOn(each).isPresent() && !isInService(each))
          .forEach(each ->
              problems.add(
                  "%s has a node too, and is '%s'".formatted(Server.of(each), each.state())));
    }
    return problems;
  }

  private static boolean isInService(SwarmNode server) {
    return server.isUsable()
        || (server.state().equals("pause") && !EvictionLabels.isEvicted(server));
  }

  /**
   * Under load, a healthy node lacks the latest writes for a moment, so only that is waited out.
   */
  private void requireSpare(ClusterConnection cluster) {
    deployment
        .numberOn(node)
        .ifPresent(number -> {
          List<Integer> others = deployment.without(number).numbers();
          ClusterStatusResponse status = cluster.status();
          requireNone(
              others.stream()
                  .filter(other ->
                      Members.find(status, other).filter(MemberStatus::getIsReachable).isEmpty())
                  .map(other -> Deployment.memberName(other) + " is not reachable")
                  .toList());
          long voters =
              status.getMembersList().stream()
                  .filter(member -> member.getRole().equals("VOTER"))
                  .count();
          if (otherVoters(status, number).size() * 2L <= voters) {
            requireNone(List.of("the other nodes do not have a majority of the votes"));
          }
          new Nodes(session, cluster).awaitHealthy(others);
        });
  }

  private static List<String> otherVoters(ClusterStatusResponse status, int number) {
    return status.getMembersList().stream()
        .filter(member -> member.getRole().equals("VOTER") && member.getIsReachable())
        .map(MemberStatus::getName)
        .filter(name -> !name.equals(Deployment.memberName(number)))
        .toList();
  }

  private void requireNone(List<String> problems) {
    if (!problems.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          server + " must stay up: " + String.join("; ", problems));
    }
  }

  private void moveLeadership(ClusterConnection cluster) {
    ClusterStatusResponse status = cluster.status();
    deployment
        .numberOn(node)
        .filter(number -> Deployment.memberName(number).equals(status.getLeader()))
        .flatMap(number -> otherVoters(status, number).stream().findFirst())
        .ifPresent(next ->
            progress.change(
                "make " + next + " the leader",
                () -> cluster.client().cluster().transferLeader(next)));
  }

  private void drain() {
    Set<String> moved = tasksHere().map(Task::serviceId).collect(Collectors.toSet());
    setAvailability("drain");
    if (!node.isDown()) {
      progress.await(
          "its tasks have stopped",
          () -> tasksHere().map(task -> "task " + task.id() + " is " + task.describe()).toList());
    }
    for (Service service : session.swarm().services()) {
      if (moved.contains(service.id())
          && !service.spec().isGlobal()
          && deployment.nodes().values().stream()
              .noneMatch(each -> each.id().equals(service.id()))) {
        awaitMoved(service);
      }
    }
  }

  /** A service that no other server can run is no reason to keep this one up, but is reported. */
  private void awaitMoved(Service service) {
    if (SpareServices.hasSpares(session.manager(), service)
        && session.swarm().tasks(service).stream()
            .anyMatch(task -> task.isWanted() && !task.nodeId().isEmpty())) {
      progress.await(
          service.name() + " runs elsewhere",
          () ->
              session.swarm().tasks(service).stream().anyMatch(Task::isRunning)
                  ? List.of()
                  : List.of("no spare has taken over"));
      progress.say(service.name() + " runs on another server");
      return;
    }
    progress.await(
        service.name() + " runs elsewhere",
        () ->
            session.swarm().tasks(service).stream()
                .filter(task ->
                    task.isWanted()
                        && !task.isRunning()
                        && !isUnplaced(task)
                        && task.state() != Task.State.COMPLETE)
                .map(task -> "its task is " + task.describe())
                .toList());
    List<Task> tasks = session.swarm().tasks(service);
    Optional<Task> unplaced = tasks.stream().filter(Maintenance::isUnplaced).findFirst();
    progress.say(
        unplaced.isEmpty() && tasks.stream().anyMatch(Task::isRunning)
            ? service.name() + " has moved"
            : "warning: %s has not moved: its task is %s"
                .formatted(service.name(), unplaced.map(Task::describe).orElse("not restarted")));
  }

  private static boolean isUnplaced(Task task) {
    return task.isWanted() && task.describe().contains("no suitable node");
  }

  private Stream<Task> tasksHere() {
    return session.swarm().tasks(DockerApi.ALL).stream()
        .filter(task ->
            task.nodeId().equals(node.id()) && !task.hasStopped() && task.spec().hasContainer());
  }

  private void setAvailability(String availability) {
    session.swarm().updateNode(node.id(), spec -> spec.put("Availability", availability));
  }
}
