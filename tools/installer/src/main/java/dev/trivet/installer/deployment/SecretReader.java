package dev.trivet.installer.deployment;

import com.google.protobuf.ByteString;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Reads swarm secrets, which Docker gives only to services. A helper on the manager mounts them,
 * and they are read through an exec stream, which Docker does not log.
 */
public final class SecretReader {
  private SecretReader() {}

  /** Returns the content of those secrets that exist, by name. */
  public static Map<String, String> read(
      SwarmSession session, String image, Collection<String> names) {
    return readWith("cat", session, image, names);
  }

  /** The same for secrets that need not be text. */
  public static Map<String, ByteString> readBytes(
      SwarmSession session, String image, Collection<String> names) {
    Map<String, ByteString> contents = new HashMap<>();
    readWith("base64", session, image, names)
        .forEach((name, text) ->
            contents.put(name, ByteString.copyFrom(Base64.getMimeDecoder().decode(text))));
    return contents;
  }

  private static Map<String, String> readWith(
      String program, SwarmSession session, String image, Collection<String> names) {
    Map<String, String> ids = session.swarm().secrets();
    ids.keySet().retainAll(names);
    if (ids.isEmpty()) {
      return Map.of();
    }
    List<Json> mounts = new ArrayList<>();
    ids.forEach((name, id) -> mounts.add(reference(id, name, name)));
    String managerId = session.managerId();
    requireUsable(session, managerId);
    try (HelperTask helper =
        new HelperTask(
            session,
            managerId,
            image,
            "exec " + HelperTask.BUSYBOX + " sleep 120",
            task -> task.child("ContainerSpec").put("Secrets", mounts))) {
      Task task = helper.await("Trivet's secrets can be read", Task::isRunning);
      if (!task.isRunning()) {
        throw ErrorCode.DOCKER_FAILED.exception(
            "cannot read Trivet's secrets on this manager: the helper task is " + task.describe());
      }
      Map<String, String> contents = new HashMap<>();
      ids.keySet().forEach(name -> contents.put(name, run(program, session.manager(), task, name)));
      return Map.copyOf(contents);
    }
  }

  /** An item of a container's secrets, which only root can read as this file. */
  static Json reference(String id, String name, String file) {
    return Json.object()
        .put("SecretID", id)
        .put("SecretName", name)
        .put("File", Map.of("Name", file, "UID", "0", "GID", "0", "Mode", 0400));
  }

  /** After the swarm has elected a leader, a server's state is unknown until it reports again. */
  private static void requireUsable(SwarmSession session, String managerId) {
    Supplier<SwarmNode> manager = () -> session.swarm().node(managerId);
    session
        .progress()
        .await(
            "this manager has reported to the swarm's leader",
            () ->
                manager.get().state().equals("unknown")
                    ? List.of("its state is unknown")
                    : List.of());
    if (!manager.get().isUsable()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "this manager is drained, paused or not ready, so it cannot read Trivet's secrets; use another manager");
    }
  }

  private static String run(String program, Daemon daemon, Task helper, String name) {
    return HelperTask.exec(
            daemon, helper, List.of(HelperTask.BUSYBOX, program, "/run/secrets/" + name))
        .filter(content -> !content.isEmpty())
        .orElseThrow(() -> ErrorCode.DOCKER_FAILED.exception("cannot read the secret " + name));
  }
}
