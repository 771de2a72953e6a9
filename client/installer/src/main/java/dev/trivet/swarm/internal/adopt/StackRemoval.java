package dev.trivet.swarm.internal.adopt;

import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.internal.SwarmSession;
import java.util.ArrayList;
import java.util.List;

/** Removes a stack as {@code docker stack rm} does, and waits until nothing of it is left. */
final class StackRemoval {
  private StackRemoval() {}

  static void run(SwarmSession session, String stack) {
    session.progress().await("the stack " + stack + " is gone", () -> attempt(session, stack));
  }

  private static List<String> attempt(SwarmSession session, String stack) {
    Daemon manager = session.manager();
    String query = Daemon.filter("label", OldContainers.STACK_LABEL + "=" + stack);
    List<String> left = new ArrayList<>();
    for (String kind : List.of("services", "configs", "secrets", "networks")) {
      for (Json object : manager.get("/" + kind + "?" + query).list()) {
        // Swarm rejects the removal of a network until the tasks on it are gone.
        var _ =
            manager.send(
                "DELETE", "/" + kind + "/" + object.text(object.has("ID") ? "ID" : "Id"), null);
        left.add("it has " + kind);
      }
    }
    if (!session.docker().containers(query).isEmpty()) {
      left.add("it has containers");
    }
    return left.stream().distinct().toList();
  }
}
