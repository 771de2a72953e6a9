package dev.trivet.installer.drill;

import static java.util.Objects.requireNonNull;

import dev.trivet.docker.model.DockerImage;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.moves.Decision;
import dev.trivet.docker.moves.EvictionRule;
import dev.trivet.docker.moves.LocalData;
import dev.trivet.docker.moves.SwarmView;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.commands.SpareServices;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.services.Footprint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Moves a service with one running replica to each other server that may run it, and then back. */
public final class Drill {
  /**
   * What to move.
   *
   * @param url empty to go by the service's health check
   * @param allowsLocalData whether to move a service that leaves data behind
   */
  public record Request(String service, String url, boolean allowsLocalData) {}

  /** One move, between two host names. */
  public record Move(String from, String to, Duration away) {}

  private final SwarmSession session;
  private final Steps progress;
  private final Request request;
  private final @Nullable Probe probe;

  public Drill(SwarmSession session, Request request) {
    this.session = session;
    this.progress = session.progress();
    this.request = request;
    this.probe = request.url().isEmpty() ? null : new Probe(request.url());
  }

  /**
   * Runs the drill. The service gets its settings back also after a failure, or when the JVM exits.
   *
   * @param confirm gets a question, and returns only if the user agrees
   */
  public List<Move> run(Consumer<String> confirm) {
    session.requireManager();
    Service service = find();
    if (Pin.isOn(service)) {
      progress.change("undo an earlier drill, which was killed", pinOf(service)::release);
      service = find();
    }
    DockerImage image = session.docker().findImage(service.image());
    Footprint footprint = footprint(service, image);
    List<SwarmNode> route = route(service, footprint);
    check(service, route.getFirst(), image, footprint);
    confirm.accept(
        "Move %s along %s? It is away during each move."
            .formatted(
                service.name(),
                route.stream().map(SwarmNode::hostname).collect(Collectors.joining(" > "))));
    Pin pin = pinOf(service);
    Thread atExit = new Thread(pin::release, "drill-release");
    Runtime.getRuntime().addShutdownHook(atExit);
    try {
      List<Move> moves = new ArrayList<>();
      for (int i = 1; i < route.size(); i++) {
        moves.add(move(service, pin, route.get(i - 1), route.get(i)));
      }
      return moves;
    } finally {
      pin.release();
      try {
        Runtime.getRuntime().removeShutdownHook(atExit);
      } catch (IllegalStateException _) {
        // The JVM is exiting, and the hook has run.
      }
    }
  }

  private Pin pinOf(Service service) {
    return new Pin(session.options().manager(), service.id());
  }

  private Service find() {
    return session.swarm().services().stream()
        .filter(each -> each.name().equals(request.service().strip()))
        .findFirst()
        .orElseThrow(() ->
            ErrorCode.INVALID_ARGUMENT.exception(
                "there is no service '"
                    + request.service()
                    + "'; see 'docker service ls', or for a stack add '--backup latest'"));
  }

  /** Begins and ends with the server that runs the service. */
  private List<SwarmNode> route(Service service, Footprint footprint) {
    long replicas = service.spec().replicas();
    boolean hasSpares = replicas > 1 && SpareServices.hasSpares(session.manager(), service);
    if (hasSpares && service.container().usesSlot()) {
      throw rejection(
          service,
          "uses {{.Task.Slot}}, and a drill of its spares would renumber them; use 'trivet swarm maintenance'");
    } else if (hasSpares) {
      progress.say("the spares of " + service.name() + " stop during the drill");
    } else if (replicas != 1) {
      throw rejection(
          service,
          "does not have exactly one replica; to test its replicas, use 'trivet swarm maintenance'");
    }
    // Swarm may wait for ever for a spare to run.
    if (!hasSpares && service.isUpdating()) {
      progress.await(
          "the update of " + service.name() + " has ended",
          () -> find().isUpdating() ? List.of("it goes on") : List.of());
    }
    SwarmView view = SwarmView.read(session.swarm(), Map.of(service.id(), footprint));
    Map<String, Task> running =
        view.tasksOf(service).stream()
            .filter(Task::isRunning)
            .collect(Collectors.toMap(Task::nodeId, task -> task, (newer, _) -> newer));
    SwarmNode home =
        view.servers().stream()
            .filter(server -> server.isUsable() && running.containsKey(server.id()))
            .findFirst()
            .orElseThrow(() -> rejection(service, "is not running on an active server"));
    Task task = requireNonNull(running.get(home.id()));
    List<SwarmNode> route = new ArrayList<>(List.of(home));
    for (SwarmNode server : view.servers()) {
      if (!server.equals(home)) {
        EvictionRule.obstacleOn(view, service, task, server)
            .ifPresentOrElse(
                why -> progress.say("skip " + server.hostname() + ": " + why),
                () -> route.add(server));
      }
    }
    if (route.size() == 1) {
      throw rejection(
          service, "has no other server to move to, so it would not survive " + home.hostname());
    }
    if (!hasSpares) {
      EvictionRule.decide(view, home.id(), _ -> false).stream()
          .filter(decision -> decision.task().equals(task))
          .filter(decision -> decision.action() == Decision.Action.LEAVE_TO_SWARM)
          .forEach(
              each -> progress.say("a real failover waits for swarm, because " + each.reason()));
    }
    route.add(home);
    return route;
  }

  private void check(
      Service service, SwarmNode home, @Nullable DockerImage image, Footprint footprint) {
    if (!request.allowsLocalData()) {
      if (image == null) {
        throw rejection(
            service,
            "has an image that this server lacks, so its anonymous volumes are unknown, and a move would delete them; pull the image here, or use --allow-local-data");
      }
      List<String> local =
          LocalData.of(service, footprint).stream()
              .filter(mount -> !mount.isReadOnly())
              .map(LocalData.Entry::target)
              .toList();
      if (!local.isEmpty()) {
        throw rejection(
            service,
            "would move without its data at %s; move that to a Trivet volume, or use --allow-local-data"
                .formatted(String.join(", ", local)));
      }
    }
    if (probe != null) {
      Optional<String> problem = probe.problemOn(home);
      if (problem.isPresent()) {
        throw rejection(service, "is not reachable before the drill: " + problem.get());
      }
    } else if (!hasHealthCheck(service, image)) {
      progress.say(
          "warning: without a health check or --url, the service counts as back once its container has started");
    }
  }

  private static boolean hasHealthCheck(Service service, @Nullable DockerImage image) {
    List<String> test = service.container().healthCheck();
    if (test.isEmpty() && image != null) {
      test = image.healthCheck();
    }
    return !test.isEmpty() && !test.getFirst().equals("NONE");
  }

  /** What this manager shows of the service's image and volumes. */
  private Footprint footprint(Service service, @Nullable DockerImage image) {
    Footprint.Builder footprint =
        Footprint.newBuilder().addAllAnonymousTargets(image == null ? List.of() : image.volumes());
    for (MountSpec mount : service.container().mounts()) {
      if (mount.isVolume() && mount.driver().isEmpty() && mount.source().matches("[\\w.-]+")) {
        DockerVolume volume = session.docker().findVolume(mount.source());
        if (volume != null && !volume.driver().equals("local")) {
          footprint.addPortableVolumes(mount.source());
        }
      }
    }
    return footprint.build();
  }

  private Move move(Service service, Pin pin, SwarmNode from, SwarmNode to) {
    Set<String> earlier =
        session.swarm().tasks(service).stream().map(Task::id).collect(Collectors.toSet());
    progress.say("move %s to %s".formatted(service.name(), to.hostname()));
    Outage outage = new Outage();
    pin.moveTo(to.id());
    progress.await(
        "%s is back on %s".formatted(service.name(), to.hostname()),
        () -> {
          List<Task> tasks =
              session.swarm().tasks(service).stream()
                  .filter(task -> !earlier.contains(task.id()))
                  .toList();
          boolean isRunning =
              tasks.stream().anyMatch(task -> task.isRunning() && task.nodeId().equals(to.id()));
          Optional<String> problem =
              probe == null ? Optional.empty() : probe.problemOn(isRunning ? to : from);
          outage.observe(probe == null ? isRunning : problem.isEmpty());
          if (isRunning) {
            return problem.stream().toList();
          }
          Optional<Task> informative =
              tasks.stream()
                  .filter(Task::hasEnded)
                  .findFirst()
                  .or(() -> tasks.stream().findFirst());
          return List.of(
              "its task is " + informative.map(Task::describe).orElse("not created yet"));
        });
    progress.say(
        "%s is back after %d s"
            .formatted(service.name(), outage.length().plusMillis(500).toSeconds()));
    return new Move(from.hostname(), to.hostname(), outage.length());
  }

  /** Adds up the intervals between observations, unless the service was up at both their ends. */
  private static final class Outage {
    private long lastNanos = System.nanoTime();
    private boolean wasUp = true;
    private long awayNanos;

    void observe(boolean isUp) {
      long now = System.nanoTime();
      awayNanos += wasUp && isUp ? 0 : now - lastNanos;
      lastNanos = now;
      wasUp = isUp;
    }

    Duration length() {
      return Duration.ofNanos(awayNanos);
    }
  }

  private static TrivetException rejection(Service service, String why) {
    return ErrorCode.CHECK_FAILED.exception(service.name() + " " + why);
  }
}
