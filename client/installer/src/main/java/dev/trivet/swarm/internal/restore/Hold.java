package dev.trivet.swarm.internal.restore;

import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Service;
import dev.trivet.swarm.docker.SwarmApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a service stopped during a restore. The update that stops it also stores its replicas and
 * the restore's checkpoint in a label, so a command on any manager can continue.
 */
final class Hold {
  static final String LABEL = "trivet.restore";

  /** A global service has no replicas to take away. No server matches this. */
  private static final String NOWHERE = "node.id==stopped-by-trivet-restore";

  private Hold() {}

  /** Empty also if someone has started the service since. */
  static Optional<Json> checkpointOf(Service service) {
    return noteOf(service.json().at("Spec")).map(note -> note.at("checkpoint"));
  }

  static void stop(SwarmApi swarm, Service service, Json checkpoint) {
    swarm.update(
        service.id(),
        current -> {
          Json spec = current.json().at("Spec");
          undo(spec);
          Json note = Json.object().put("replicas", replicas(spec)).put("checkpoint", checkpoint);
          spec.child("Labels").put(LABEL, note.toString());
          if (spec.has("Mode", "Global")) {
            List<String> constraints = constraints(spec);
            constraints.add(NOWHERE);
            spec.child("TaskTemplate", "Placement").put("Constraints", constraints);
          } else {
            spec.child("Mode", "Replicated").put("Replicas", 0);
          }
        });
  }

  /** It takes two updates, so that {@code docker service rollback} does not stop it again. */
  static void release(SwarmApi swarm, Service service) {
    swarm.update(service.id(), current -> start(current.json().at("Spec")));
    swarm.update(service.id(), current -> undo(current.json().at("Spec")));
  }

  /** Makes a spec what it was before any restore. */
  static void undo(Json spec) {
    start(spec);
    if (spec.has("Labels", LABEL)) {
      spec.at("Labels").remove(LABEL);
    }
  }

  private static void start(Json spec) {
    Optional<Json> note = noteOf(spec);
    if (note.isEmpty()) {
      return;
    }
    spec.at("Labels").put(LABEL, "released");
    if (spec.has("Mode", "Global")) {
      List<String> constraints = constraints(spec);
      constraints.remove(NOWHERE);
      spec.at("TaskTemplate", "Placement").put("Constraints", constraints);
    } else {
      spec.child("Mode", "Replicated").put("Replicas", note.get().number("replicas"));
    }
  }

  private static Optional<Json> noteOf(Json spec) {
    boolean isStopped =
        spec.has("Mode", "Global") ? constraints(spec).contains(NOWHERE) : replicas(spec) == 0;
    return Optional.of(spec.text("Labels", LABEL))
        .filter(text -> isStopped && text.startsWith("{"))
        .map(Json::parse);
  }

  private static long replicas(Json spec) {
    return spec.number("Mode", "Replicated", "Replicas");
  }

  private static List<String> constraints(Json spec) {
    return new ArrayList<>(spec.texts("TaskTemplate", "Placement", "Constraints"));
  }
}
