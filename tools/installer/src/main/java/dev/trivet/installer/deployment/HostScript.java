package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A busybox script that runs in a server's network namespace, in a container of Trivet's image that
 * is removed afterwards.
 *
 * @param mounts the server's directory or local volume for each path in the container
 * @param capabilities besides Docker's default ones
 * @param callsSystemd whether to run in the server's PID namespace and without AppArmor, which the
 *     swarm cannot do
 */
public record HostScript(
    String text, Map<String, String> mounts, List<String> capabilities, boolean callsSystemd) {
  private static final int MAX_LINES = 10_000;

  /** Follows the output of a script that runs through the swarm, to show that it has arrived. */
  private static final String END = "trivet-script-ended";

  HostScript(String text, Map<String, String> mounts, List<String> capabilities) {
    this(text, mounts, capabilities, false);
  }

  /**
   * Runs the script through the swarm if that saves an ssh connection, and returns its output.
   *
   * @throws TrivetException DOCKER_FAILED if the script fails or the server lacks the image
   */
  public List<String> run(SwarmSession session, Server server, Image image) {
    Optional<List<String>> output =
        session.isDirect(server) ? Optional.empty() : throughSwarm(session, server, image);
    return output.orElseGet(() -> direct(session.daemonOf(server), image));
  }

  /** Through the server's own daemon, which must have the image. */
  List<String> direct(Daemon daemon, Image image) {
    Json request =
        Json.object()
            .put("Image", image.nameOn(daemon).orElse(image.reference()))
            .put("Entrypoint", List.of(HelperTask.BUSYBOX, "sh", "-c", text))
            .put("Labels", Map.of(HelperTask.LABEL, "true"));
    request
        .child("HostConfig")
        .put("NetworkMode", "host")
        .put("Mounts", binds())
        .put("CapAdd", capabilities)
        .put("Tmpfs", Map.of("/var/lib/trivet", ""))
        .put("LogConfig", Map.of("Type", "json-file"));
    if (callsSystemd) {
      request
          .child("HostConfig")
          .put("PidMode", "host")
          .put("SecurityOpt", List.of("apparmor=unconfined"));
    }
    DockerApi docker = new DockerApi(daemon);
    String id = docker.createContainer(request);
    String container = "/containers/" + id;
    try {
      daemon.require("POST", container + "/start", null);
      long code = docker.awaitExit(id);
      String output = daemon.require("GET", container + "/logs?stdout=1&stderr=1", null).output();
      if (code != 0) {
        throw failure(daemon.address(), "exit code " + code, output.lines().toList());
      }
      return output.lines().toList();
    } finally {
      daemon.delete(container + "?force=1&v=1");
    }
  }

  /** Through the swarm. Empty if the server does not have the image and cannot pull it. */
  Optional<List<String>> throughSwarm(SwarmSession session, Server server, Image image) {
    return throughSwarm(
        session,
        server,
        image,
        helper -> helper.await("a script has run on " + server, Task::hasEnded));
  }

  private Optional<List<String>> throughSwarm(
      SwarmSession session, Server server, Image image, Function<HelperTask, Task> awaitEnd) {
    try (HelperTask helper =
        new HelperTask(
            session,
            server.id(),
            image.reference(),
            "(\n%s\n)\ncode=$?; echo; echo %s; exit $code".formatted(text, END),
            task ->
                task.put("Networks", List.of(Map.of("Target", "host")))
                    .child("ContainerSpec")
                    .put("Mounts", binds())
                    .put("CapabilityAdd", capabilities))) {
      Task task = awaitEnd.apply(helper);
      if (task.describe().contains("No such image")) {
        return Optional.empty();
      }
      boolean hasSucceeded = task.state() == Task.State.COMPLETE;
      if (!hasSucceeded && !task.describe().contains("non-zero exit")) {
        throw failure(server, task.describe(), List.of());
      }
      List<String> output = outputOf(session, server, task, hasSucceeded);
      if (!hasSucceeded) {
        throw failure(server, task.describe(), output);
      }
      return Optional.of(output);
    }
  }

  private static List<String> outputOf(
      SwarmSession session, Server server, Task task, boolean hasSucceeded) {
    try {
      // A script that was killed has not printed the mark.
      return session
          .logs()
          .read(task, MAX_LINES, log -> !hasSucceeded || log.contains(END))
          .stream()
          .filter(line -> !line.isEmpty() && !line.equals(END))
          .toList();
    } catch (TrivetException e) {
      throw e.code()
          .exception(
              "a script on %s is %s, but its output is unknown: %s"
                  .formatted(server, task.describe(), e.getMessage()),
              e);
    }
  }

  /**
   * Runs the script through the swarm, for as long as it takes.
   *
   * @param goal completes "wait until ..."
   */
  List<String> runWithoutTimeout(SwarmSession session, Server server, Image image, String goal) {
    return throughSwarm(session, server, image, helper -> helper.awaitEnd(goal))
        .orElseThrow(() -> failure(server, "it does not have the image " + image, List.of()));
  }

  /** Makes one shell word of any text. */
  public static String quote(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  private List<Map<String, String>> binds() {
    return mounts.entrySet().stream()
        .map(mount ->
            Map.of(
                "Type",
                mount.getValue().startsWith("/") ? "bind" : "volume",
                "Source",
                mount.getValue(),
                "Target",
                mount.getKey()))
        .toList();
  }

  private static TrivetException failure(Object server, String state, List<String> output) {
    return ErrorCode.DOCKER_FAILED.exception(
        "a script failed on %s: %s"
            .formatted(server, output.isEmpty() ? state : String.join("; ", output)));
  }
}
