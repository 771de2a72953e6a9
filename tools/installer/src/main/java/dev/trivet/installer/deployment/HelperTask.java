package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerNetwork;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A busybox script in Trivet's image, run once on one server as a short-lived service. It reaches a
 * server without ssh, and it is the only way to read a swarm secret.
 */
public final class HelperTask implements AutoCloseable {
  static final String BUSYBOX = "/bin/busybox";
  public static final String LABEL = "dev.trivet.helper";

  /** Match the containers of helper tasks, and those that run a script outside the swarm. */
  public static final List<String> CONTAINER_FILTERS =
      List.of(
          Daemon.filter("name", "^/?trivet-helper-[0-9a-f]{8}[.]"), Daemon.filter("label", LABEL));

  private final SwarmSession session;
  private final Service service;

  /**
   * Creates the service.
   *
   * @param customize adds to the task template
   */
  HelperTask(
      SwarmSession session,
      String serverId,
      String image,
      String script,
      Consumer<Json> customize) {
    this.session = session;
    Json spec =
        Json.object()
            .put("Name", newName())
            .put("EndpointSpec", Map.of("Mode", "dnsrr"))
            .put("Labels", Map.of(LABEL, "true"));
    Json task =
        spec.child("TaskTemplate")
            .put("RestartPolicy", Map.of("Condition", "none"))
            .put("LogDriver", Map.of("Name", "json-file"))
            .put("Placement", Map.of("Constraints", List.of("node.id == " + serverId)));
    task.child("ContainerSpec")
        .put("Image", image)
        .put("Command", List.of(BUSYBOX, "sh", "-c", script))
        .put("StopSignal", "SIGKILL");
    customize.accept(task);
    // For the image's volume, Docker would ask every volume driver, and wait for one that is gone.
    List<Object> mounts = new ArrayList<>(task.list("ContainerSpec", "Mounts"));
    mounts.add(Map.of("Type", "tmpfs", "Target", "/var/lib/trivet"));
    task.child("ContainerSpec").put("Mounts", mounts);
    this.service = session.swarm().create(spec);
  }

  static String newName() {
    return "trivet-helper-%08x".formatted(new SecureRandom().nextInt());
  }

  /** Runs a command in a helper on this daemon. Returns its output, or empty if it failed. */
  static Optional<String> exec(Daemon daemon, Task helper, List<String> command) {
    Json request = Json.object().put("AttachStdout", true).put("Cmd", command);
    DockerApi docker = new DockerApi(daemon);
    String exec = docker.createExec(helper.containerId(), request);
    String output = daemon.require("POST", "/exec/" + exec + "/start", Json.object()).output();
    return docker.exitCodeOf(exec).orElse(0) == 0 ? Optional.of(output) : Optional.empty();
  }

  /** Removes the helpers of commands that were interrupted, and their networks. */
  public static void removeAbandoned(SwarmSession session) {
    for (Service each : session.swarm().services()) {
      if (each.spec().hasLabel(LABEL)) {
        session.manager().delete("/services/" + each.id());
      }
    }
    for (DockerNetwork network : session.docker().networks(Daemon.filter("label", LABEL))) {
      // One that is still in use stays until the next command.
      var _ = session.manager().send("DELETE", "/networks/" + network.id(), null);
    }
  }

  /** Waits until the task meets the condition or has ended, or the swarm has given up on it. */
  public Task await(String goal, Predicate<Task> condition) {
    return await(session.progress(), goal, condition);
  }

  Task await(Steps steps, String goal, Predicate<Task> condition) {
    return await(steps, goal, condition, _ -> false);
  }

  private Task await(
      Steps steps, String goal, Predicate<Task> condition, Predicate<Task> extendsTimeout) {
    AtomicBoolean hasAdvanced = new AtomicBoolean();
    steps.await(
        goal,
        () -> {
          List<Task> tasks = session.swarm().tasks(service);
          hasAdvanced.set(tasks.stream().anyMatch(extendsTimeout));
          return tasks.stream().anyMatch(condition.or(Task::hasEnded).or(task -> !task.isWanted()))
              ? List.of()
              : List.of(
                  service.name()
                      + " is "
                      + (tasks.isEmpty() ? "new" : tasks.getFirst().describe()));
        },
        () -> hasAdvanced.getAndSet(false));
    return session.swarm().tasks(service).getFirst();
  }

  /** The timeout does not apply while the task runs. */
  Task awaitEnd(String goal) {
    return await(session.progress(), goal, Task::hasEnded, Task::isRunning);
  }

  @Override
  public void close() {
    session.manager().delete("/services/" + service.id());
  }
}
