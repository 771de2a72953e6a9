package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds and stops the containers of a project or stack on this server.
 *
 * <p>Swarm removes a stopped task's container with its anonymous volumes. So each task is first
 * given a <em>holder</em>: a container with the same image, variables and mounts that never starts.
 * It keeps those volumes, and stands in for the task when an adoption is resumed.
 */
final class OldContainers {
  static final String STACK_LABEL = "com.docker.stack.namespace";
  private static final String PROJECT_LABEL = "com.docker.compose.project";
  private static final String HOLDER_LABEL = "trivet.adopt.stack";
  private static final String HELD_LABEL = "trivet.adopt.service";
  private static final long DATABASE_STOP_SECONDS = 60;
  private static final long KILLED = 137;

  /** These restart policies would start a stopped container with Docker, beside the stack. */
  static final Map<String, String> POLICIES_WHILE_STOPPED =
      Map.of("always", "unless-stopped", "on-failure", "no");

  private final SwarmSession session;
  private final Daemon daemon;
  private final ComposeProject project;

  OldContainers(SwarmSession session, ComposeProject project) {
    this.session = session;
    this.daemon = session.manager();
    this.project = project;
  }

  /** The name under which Compose has started the project in this directory. */
  static Optional<String> projectIn(Daemon daemon, Path directory) {
    List<String> names =
        labelled(daemon, PROJECT_LABEL + ".working_dir=" + directory).stream()
            .map(container -> container.label(PROJECT_LABEL))
            .distinct()
            .toList();
    return names.size() == 1 ? Optional.of(names.getFirst()) : Optional.empty();
  }

  private static List<ContainerSummary> labelled(Daemon daemon, String label) {
    return new DockerApi(daemon).containers("all=1&" + Daemon.filter("label", label));
  }

  List<Container> find() {
    List<Container> found = new ArrayList<>();
    if (project.isStack()) {
      for (ContainerSummary task : labelled(daemon, STACK_LABEL + "=" + project.name())) {
        if (task.isRunning()) {
          String service = task.label(ContainerSummary.SERVICE_NAME_LABEL);
          found.add(inspect(task, service.replaceFirst("^" + project.name() + "_", "")));
        }
      }
      for (ContainerSummary holder : labelled(daemon, HOLDER_LABEL + "=" + project.name())) {
        String service = holder.label(HELD_LABEL);
        if (found.stream().noneMatch(container -> container.service().equals(service))) {
          found.add(inspect(holder, service));
        }
      }
    } else {
      found.addAll(ofProject(session, project.name()));
    }
    found.sort(Comparator.comparing(Container::name));
    return found;
  }

  /** The containers of a Compose project's services. */
  static List<Container> ofProject(SwarmSession session, String name) {
    // A container inherits the project's label from an image that Compose has built.
    return labelled(session.manager(), PROJECT_LABEL + "=" + name).stream()
        .filter(each -> each.label("com.docker.compose.oneoff").equals("False"))
        .map(each ->
            new Container(
                each.label("com.docker.compose.service"), session.docker().container(each.id())))
        .toList();
  }

  private Container inspect(ContainerSummary summary, String service) {
    return new Container(service, session.docker().container(summary.id()));
  }

  /** See {@link Inventory}. */
  Map<String, Inventory.Host> elsewhere(String nodeId) {
    Map<String, String> hostnames =
        session.swarm().nodes().stream()
            .collect(Collectors.toMap(SwarmNode::id, SwarmNode::hostname));
    Map<String, Inventory.Host> servers = new HashMap<>();
    for (Service service :
        project.isStack() ? servicesOf(session, project.name()) : List.<Service>of()) {
      List<Task> tasks = session.swarm().tasks(service);
      tasks.stream()
          .filter(task -> task.isWanted() || task.equals(tasks.getFirst()))
          .filter(task -> !task.nodeId().isEmpty() && !task.nodeId().equals(nodeId))
          .forEach(task ->
              servers.put(
                  service.name().substring(project.name().length() + 1),
                  new Inventory.Host(
                      task.nodeId(), hostnames.getOrDefault(task.nodeId(), task.nodeId()))));
    }
    return servers;
  }

  static List<Service> servicesOf(SwarmSession session, String stack) {
    return session.swarm().services().stream()
        .filter(service -> service.spec().label(STACK_LABEL).equals(stack))
        .toList();
  }

  /** The running containers, other than these, that can write to a directory which is copied. */
  List<String> otherWriters(Plan plan, List<Container> own) {
    return otherUsers(
        plan,
        own,
        MountPoint::isWritable,
        (other, source) ->
            "the container %s also writes to %s; stop it, or use --keep-local"
                .formatted(other, source));
  }

  /** The same for those that only read it, such as a backup job. */
  List<String> otherReaders(Plan plan, List<Container> own) {
    return otherUsers(
        plan,
        own,
        mount -> !mount.isWritable(),
        (other, source) ->
            "the container %s reads %s, and will go on seeing the old data"
                .formatted(other, source));
  }

  private List<String> otherUsers(
      Plan plan,
      List<Container> own,
      Predicate<MountPoint> isMeant,
      BiFunction<String, Path, String> sentence) {
    List<String> found = new ArrayList<>();
    for (ContainerSummary other : session.docker().containers(DockerApi.ALL)) {
      if (own.stream().anyMatch(container -> container.id().equals(other.id()))) {
        continue;
      }
      for (MountPoint mount : other.mounts()) {
        Path path = Path.of(mount.source());
        for (Plan.Volume volume : plan.volumes()) {
          Path source = volume.source();
          if (source != null
              && isMeant.test(mount)
              && ((path.isAbsolute() && Storage.real(path).startsWith(Storage.real(source)))
                  || (!mount.name().isEmpty()
                      && source.endsWith(Path.of(mount.name(), "_data"))))) {
            found.add(sentence.apply(other.name(), source));
          }
        }
      }
    }
    return found;
  }

  /** Those of a stack that have no data to copy go on running until it is deployed. */
  List<Container> toStop(Plan plan, List<Container> containers) {
    return containers.stream()
        .filter(each -> project.services().containsKey(each.service()))
        .filter(each ->
            !project.isStack()
                || plan.volumes().stream()
                    .anyMatch(volume -> volume.services().contains(each.service())))
        .sorted(Comparator.comparing(this::isDatabase))
        .toList();
  }

  private boolean isDatabase(Container container) {
    return FailoverAdvice.isDatabase(
        project.model().at("services", container.service()), container);
  }

  void stop(List<Container> containers) {
    if (project.isStack()) {
      containers.stream().filter(Container::isRunning).forEach(this::hold);
      containers.stream().map(Container::service).distinct().forEach(this::stopService);
    } else {
      containers.forEach(this::stopContainer);
    }
  }

  private void stopContainer(Container container) {
    String path = "/containers/" + container.id();
    String policy = POLICIES_WHILE_STOPPED.get(container.inspected().restartPolicy());
    if (policy != null) {
      daemon.post(path + "/update", Json.of(Map.of("RestartPolicy", Map.of("Name", policy))));
    }
    if (container.isRunning()) {
      long configured = container.inspected().stopTimeoutSeconds();
      String query =
          isDatabase(container) && configured < DATABASE_STOP_SECONDS
              ? "?t=" + DATABASE_STOP_SECONDS
              : "";
      try (Daemon withLongTimeout =
          new Daemon(daemon.address(), Duration.ofMinutes(3).plusSeconds(configured))) {
        session
            .progress()
            .change(
                "stop " + container.name(),
                () -> withLongTimeout.require("POST", path + "/stop" + query, null));
      }
      if (isDatabase(container)
          && session.docker().container(container.id()).state().exitCode() == KILLED) {
        session
            .progress()
            .say(
                "warning: %s was killed, so the stack's database will first recover, as after a crash"
                    .formatted(container.name()));
      }
    }
  }

  private void hold(Container task) {
    String name = AdoptionState.nameOf(project.name()) + "." + task.service();
    daemon.delete("/containers/" + name);
    daemon.post(
        "/containers/create?name=" + name,
        Json.object()
            .put("Image", task.inspected().imageId())
            .put("Entrypoint", List.of("never-started"))
            .put("Env", task.inspected().environment())
            .put("Labels", Map.of(HOLDER_LABEL, project.name(), HELD_LABEL, task.service()))
            .put(
                "HostConfig",
                Json.object().put("NetworkMode", "none").put("VolumesFrom", List.of(task.id()))));
  }

  private void stopService(String service) {
    String name = project.name() + "_" + service;
    session
        .progress()
        .change("stop " + name, () -> session.swarm().update(name, old -> old.setReplicas(0)));
    session
        .progress()
        .await(
            name + " has stopped",
            () ->
                labelled(daemon, ContainerSummary.SERVICE_NAME_LABEL + "=" + name).stream()
                    .map(left -> "its container is " + left.state())
                    .toList());
  }

  /** Their volumes stay. */
  static void removeHolders(Daemon daemon, String stack) {
    labelled(daemon, HOLDER_LABEL + "=" + stack)
        .forEach(holder -> daemon.delete("/containers/" + holder.id()));
  }

  /** The files from which Compose has made the containers, but which are not among these. */
  static List<String> missingFiles(List<Container> containers, List<Path> given) {
    return containers.stream()
        .flatMap(container ->
            Stream.of(container.inspected().label(PROJECT_LABEL + ".config_files").split(",", -1)))
        .filter(file ->
            !file.matches("-?")
                && given.stream().noneMatch(each -> each.endsWith(file.replaceFirst(".*/", ""))))
        .distinct()
        .toList();
  }
}
