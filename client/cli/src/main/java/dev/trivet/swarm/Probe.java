package dev.trivet.swarm;

import dev.trivet.errors.ErrorCode;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Task;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Collects a server's {@link HostFacts}, in a container that is removed afterwards. */
final class Probe {
  private static final int MAX_LINES = 10_000;
  private static final List<Json> MOUNTS =
      List.of(Json.of(Map.of("Type", "bind", "Source", "/dev", "Target", "/host-dev")));

  private Probe() {}

  /** Through the server's own daemon, which must have the image. */
  static HostFacts direct(Daemon daemon, Image image) {
    Json request =
        Json.object()
            .put("Image", image.reference())
            .put("Entrypoint", List.of(HelperTask.BUSYBOX, "sh", "-c", HostFacts.SCRIPT))
            .put("Labels", Map.of(HelperTask.LABEL, "true"));
    request
        .child("HostConfig")
        .put("NetworkMode", "host")
        .put("Mounts", MOUNTS)
        .put("LogConfig", Map.of("Type", "json-file"));
    String container = "/containers/" + daemon.post("/containers/create", request).text("Id");
    try {
      daemon.require("POST", container + "/start", null);
      daemon.require("POST", container + "/wait", null);
      return parse(
          daemon
              .require("GET", container + "/logs?stdout=1&stderr=1", null)
              .output()
              .lines()
              .toList());
    } finally {
      daemon.delete(container + "?force=1&v=1");
    }
  }

  /** Through the swarm. Empty if the server does not have the image and cannot pull it. */
  static Optional<HostFacts> throughSwarm(Session session, Server server, Image image) {
    try (HelperTask helper =
        new HelperTask(
            session,
            server.id(),
            image.reference(),
            HostFacts.SCRIPT,
            task ->
                task.put("Networks", List.of(Map.of("Target", "host")))
                    .child("ContainerSpec")
                    .put("Mounts", MOUNTS))) {
      Task task = helper.await(server + " is checked", Task::hasEnded);
      if (task.describe().contains("No such image")) {
        return Optional.empty();
      }
      if (!task.state().equals("complete")) {
        throw ErrorCode.DOCKER_FAILED.exception(
            "cannot check " + server + ": the helper task is " + task.describe());
      }
      return Optional.of(parse(session.swarm().log(task, MAX_LINES)));
    }
  }

  private static HostFacts parse(List<String> lines) {
    if (!lines.contains("done")) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "the check of a server did not finish: " + String.join(" ", lines));
    }
    return HostFacts.parse(lines);
  }
}
