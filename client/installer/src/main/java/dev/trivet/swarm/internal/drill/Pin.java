package dev.trivet.swarm.internal.drill;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.DaemonAddress;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Service;
import dev.trivet.swarm.docker.SwarmApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The constraint with which a drill moves a service. The update that adds it also stores in a label
 * how to undo it, so another process can release the service. Thread-safe.
 */
public final class Pin {
  static final String LABEL = "trivet.drill";

  private final DaemonAddress manager;
  private final String service;

  @GuardedBy("this") private boolean isReleased;

  public Pin(DaemonAddress manager, String service) {
    this.manager = manager;
    this.service = service;
  }

  static boolean isOn(Service service) {
    return service.json().has("Spec", "Labels", LABEL);
  }

  /** As in a failover, the old task is gone before the new one starts, and nothing rolls back. */
  public synchronized void moveTo(String nodeId) {
    if (isReleased) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("the drill was interrupted");
    }
    try (Daemon daemon = new Daemon(manager)) {
      new SwarmApi(daemon).update(service, current -> pin(current.json().at("Spec"), nodeId));
    }
  }

  private static void pin(Json spec, String nodeId) {
    undo(spec);
    String constraint = "node.id==" + nodeId;
    Json note =
        Json.object()
            .put("constraint", constraint)
            .put("had_placement", spec.has("TaskTemplate", "Placement"))
            .put("replicas", spec.number("Mode", "Replicated", "Replicas"))
            .put("update_config", spec.at("UpdateConfig"));
    // Any other replicas are spares, which have no place on one server.
    spec.child("Mode", "Replicated").put("Replicas", 1);
    spec.child("Labels").put(LABEL, note.toString());
    Json placement = spec.child("TaskTemplate", "Placement");
    List<String> constraints = new ArrayList<>(placement.texts("Constraints"));
    constraints.add(constraint);
    placement.put("Constraints", constraints);
    spec.put(
        "UpdateConfig",
        Map.of("Parallelism", 1, "Order", "stop-first", "FailureAction", "continue"));
  }

  /**
   * Gives the service its settings back, which does not restart a running task. It takes two
   * updates, so that {@code docker service rollback} does not bring the constraint back.
   */
  public synchronized void release() {
    isReleased = true;
    try (Daemon daemon = new Daemon(manager)) {
      SwarmApi swarm = new SwarmApi(daemon);
      swarm.update(service, current -> undo(current.json().at("Spec")));
      swarm.update(
          service,
          current -> {
            if (isOn(current)) {
              current.json().at("Spec", "Labels").remove(LABEL);
            }
          });
    }
  }

  /** Makes a copy of a service's spec what it was before any drill. */
  public static void removeFrom(Json spec) {
    undo(spec);
    if (spec.has("Labels", LABEL)) {
      spec.at("Labels").remove(LABEL);
    }
  }

  private static void undo(Json spec) {
    if (!spec.text("Labels", LABEL).startsWith("{")) {
      return;
    }
    Json note = Json.parse(spec.text("Labels", LABEL));
    spec.at("Labels").put(LABEL, "released");
    Json placement = spec.child("TaskTemplate", "Placement");
    List<String> constraints = new ArrayList<>(placement.texts("Constraints"));
    constraints.remove(note.text("constraint"));
    placement.put("Constraints", constraints);
    if (constraints.isEmpty()) {
      placement.remove("Constraints");
    }
    if (!note.flag("had_placement") && placement.fields().isEmpty()) {
      spec.at("TaskTemplate").remove("Placement");
    }
    if (note.has("replicas")) {
      spec.child("Mode", "Replicated").put("Replicas", note.number("replicas"));
    }
    spec.remove("UpdateConfig");
    if (note.has("update_config")) {
      spec.put("UpdateConfig", note.at("update_config"));
    }
  }
}
