package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerNetwork;
import dev.trivet.docker.model.Service;
import dev.trivet.installer.deployment.SwarmSession;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Removes a stack as {@code docker stack rm} does, and waits for that. */
public final class StackRemoval {
  private static final List<String> REST = List.of("configs", "secrets", "networks");

  /** Swarm rejects the removal of a network until it has forgotten the tasks on it. */
  private static final long RELEASE_SECONDS = 30;

  private StackRemoval() {}

  /** Whether the swarm has a service, a config, a secret or a network of the stack. */
  public static boolean hasAnything(SwarmSession session, String stack) {
    return Stream.concat(Stream.of("services"), REST.stream())
        .anyMatch(
            kind -> !session.manager().get("/" + kind + "?" + queryFor(stack)).list().isEmpty());
  }

  /** Waits until nothing of the stack is left. */
  public static void run(SwarmSession session, String stack) {
    removeServices(session, stack);
    session
        .progress()
        .await("the stack " + stack + " is gone", () -> remove(session, stack, REST, Map.of()));
  }

  /** Waits until the services and their containers on this server are gone. */
  static void removeServices(SwarmSession session, String stack) {
    session
        .progress()
        .await(
            "the services of " + stack + " are gone",
            () -> {
              List<String> left =
                  new ArrayList<>(remove(session, stack, List.of("services"), Map.of()));
              session
                  .docker()
                  .containers(queryFor(stack))
                  .forEach(each -> left.add(each.name() + " runs"));
              return left;
            });
  }

  /** Removes the stack's configs, secrets and networks, and names those that are still in use. */
  static void removeRest(SwarmSession session, String stack) {
    Map<String, String> users = new HashMap<>();
    for (Service service : session.swarm().services()) {
      service.spec().networks().forEach(network -> users.put(network, service.name()));
    }
    for (DockerNetwork network : session.docker().networks(queryFor(stack))) {
      if (users.containsKey(network.id())) {
        session
            .progress()
            .say(
                "keep the network %s, which %s uses"
                    .formatted(network.name(), users.get(network.id())));
      }
    }
    Deadline deadline = Deadline.after(RELEASE_SECONDS, TimeUnit.SECONDS);
    session
        .progress()
        .await(
            "the stack " + stack + " is gone",
            () -> {
              List<String> left = remove(session, stack, REST, users);
              if (deadline.isExpired()) {
                left.forEach(reason -> session.progress().say("warning: " + reason));
                return List.of();
              }
              return left;
            });
  }

  /**
   * Returns why objects were not removed.
   *
   * @param kept has the ids of the objects that stay as its keys
   */
  private static List<String> remove(
      SwarmSession session, String stack, List<String> kinds, Map<String, String> kept) {
    Daemon manager = session.manager();
    List<String> left = new ArrayList<>();
    for (String kind : kinds) {
      for (Json object : manager.get("/" + kind + "?" + queryFor(stack)).list()) {
        String id = object.text(object.has("ID") ? "ID" : "Id");
        if (!kept.containsKey(id)) {
          Daemon.Reply reply = manager.send("DELETE", "/" + kind + "/" + id, null);
          left.add(reply.isOk() ? "it has " + kind : reply.message());
        }
      }
    }
    return left.stream().distinct().toList();
  }

  private static String queryFor(String stack) {
    return Daemon.filter("label", OldContainers.STACK_LABEL + "=" + stack);
  }
}
