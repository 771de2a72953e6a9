package dev.trivet.installer.deployment;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The state of the volume driver on each server, as its agent logs it. */
public final class Drivers {
  public static final String READY = "ready";

  /**
   * A driver without a keeper cannot hand over its mounts, and serves until no container uses them.
   */
  public static final String OUTDATED = "old version, until no container there uses a volume";

  static final String WITHOUT_KEEPER =
      "no keeper, so mounts end with the driver (see: docker service logs %s)"
          .formatted(Deployment.AGENT);

  private static final String LOG_PREFIX = "volume-agent: ";
  private static final String ANNOUNCED = "the driver runs and is announced";

  /** An older agent has logged something, so an empty log was lost on the way. */
  private static final Duration FIRST_MESSAGE = Duration.ofMinutes(2);

  private final SwarmSession session;

  public Drivers(SwarmSession session) {
    this.session = session;
  }

  /** Lets the agents start on a server with the other image store. The running drivers stay. */
  public void useFixedTag(Deployment deployment, Image image) {
    Service agent = deployment.agent();
    if (agent != null
        && image.isByFixedTag()
        && image.isSame(Image.of(agent))
        && !agent.image().equals(image.reference())) {
      session
          .progress()
          .change(
              "name the volume drivers' image " + image.reference(),
              () ->
                  session
                      .swarm()
                      .update(
                          Deployment.AGENT,
                          service -> service.setImage(image.name(), image.reference())));
    }
  }

  /** Whether containers can use a driver that is in this state. */
  public static boolean isServing(String state) {
    return Set.of(READY, OUTDATED, WITHOUT_KEEPER).contains(state);
  }

  /**
   * A serving state, a problem or why the state is unknown, for each server on which the swarm
   * starts tasks.
   */
  public Map<Server, String> states() {
    Service agent = session.swarm().service(Deployment.AGENT);
    List<Task> tasks = session.swarm().tasks(agent);
    Map<Server, String> states = new LinkedHashMap<>();
    for (SwarmNode node : session.swarm().nodes()) {
      if (node.isUsable()) {
        List<Task> own =
            tasks.stream()
                .filter(task -> task.nodeId().equals(node.id()) && agent.isCurrent(task))
                .toList();
        states.put(Server.of(node), stateOf(node, own));
      }
    }
    return states;
  }

  private String stateOf(SwarmNode node, List<Task> tasks) {
    Optional<Task> running = tasks.stream().filter(Task::isRunning).findFirst();
    if (running.isEmpty()) {
      Optional<Task> informative =
          tasks.stream().filter(Task::hasEnded).findFirst().or(() -> tasks.stream().findFirst());
      return "its agent is " + informative.map(Task::describe).orElse("not updated yet");
    }
    Task task = running.get();
    try {
      List<String> log =
          session.logs().read(task, 10, lines -> !messagesOf(lines).isEmpty() || isNew(task));
      return stateFromLog(log, node.hasVolumeDriver(Deployment.DRIVER));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.DOCKER_FAILED) {
        throw e;
      }
      return ServerCheck.UNKNOWN + ": " + e.getMessage();
    }
  }

  /** By the managers' clocks, because this program may run on another machine. */
  private boolean isNew(Task task) {
    return task.createdAt().plus(FIRST_MESSAGE).isAfter(session.docker().info().systemTime());
  }

  private static List<String> messagesOf(List<String> log) {
    return log.stream()
        .filter(line -> line.startsWith(LOG_PREFIX))
        .map(line -> line.substring(LOG_PREFIX.length()))
        .toList();
  }

  static String stateFromLog(List<String> log, boolean isKnownToSwarm) {
    List<String> messages = messagesOf(log);
    String last = messages.isEmpty() ? "its agent is starting" : messages.getLast();
    if (!last.startsWith(ANNOUNCED)) {
      return last;
    }
    // The scheduler reads this list, which a server refreshes every 20 seconds.
    if (!isKnownToSwarm) {
      return "the swarm has not seen the driver yet";
    }
    if (last.contains("no container here uses a volume")) {
      return OUTDATED;
    }
    if (!last.equals(ANNOUNCED)) {
      return last;
    }
    return hasKeeperFailed(messages) ? WITHOUT_KEEPER : READY;
  }

  private static boolean hasKeeperFailed(List<String> messages) {
    return messages.reversed().stream()
        .filter(message -> message.contains("the plugin trivet-keeper"))
        .findFirst()
        .filter(message -> message.startsWith("WARNING"))
        .isPresent();
  }

  /** Waits until the driver serves on these servers, and reports where an old one still does. */
  public void await(Predicate<Server> servers) {
    await("the volume drivers are ready", servers, Drivers::isServing)
        .forEach(
            (server, state) -> session.progress().say("volume driver on " + server + ": " + state));
  }

  private Map<Server, String> await(
      String goal, Predicate<Server> servers, Predicate<String> isReached) {
    Map<Server, String> states = new LinkedHashMap<>();
    session
        .progress()
        .await(
            goal,
            () -> {
              states.clear();
              states.putAll(states());
              return states.entrySet().stream()
                  .filter(
                      state -> servers.test(state.getKey()) && !isReached.test(state.getValue()))
                  .map(state -> state.getKey() + ": " + state.getValue())
                  .toList();
            });
    return states;
  }

  /** Waits until each server has a driver with the agent's settings. It may be unable to log in. */
  public void awaitStart() {
    var _ = await("the new volume drivers have started", _ -> true, Drivers::hasStarted);
  }

  static boolean hasStarted(String state) {
    return isServing(state) || state.contains("until the new one takes over");
  }
}
