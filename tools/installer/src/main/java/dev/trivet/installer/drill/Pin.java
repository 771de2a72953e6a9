package dev.trivet.installer.drill;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.swarm.RollbackTarget;
import dev.trivet.errors.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
    return service.spec().hasLabel(LABEL);
  }

  /** As in a failover, the old task is gone before the new one starts, and nothing rolls back. */
  public synchronized void moveTo(String nodeId) {
    if (isReleased) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("the drill was interrupted");
    }
    try (Daemon daemon = new Daemon(manager)) {
      SwarmApi swarm = new SwarmApi(daemon);
      String rollbackTarget = rollbackTargetOf(swarm.service(service));
      swarm.update(service, current -> pin(current, nodeId, rollbackTarget));
    }
  }

  private static String rollbackTargetOf(Service service) {
    return noteOf(service.spec())
        .map(note -> note.text("rollback_to"))
        .orElseGet(() -> RollbackTarget.of(service));
  }

  private static Optional<Json> noteOf(ServiceSpec spec) {
    return Optional.of(spec.label(LABEL)).filter(text -> text.startsWith("{")).map(Json::parse);
  }

  private static void pin(ServiceEditor service, String nodeId, String rollbackTarget) {
    removeFrom(service);
    ServiceSpec spec = service.spec();
    String constraint = "node.id==" + nodeId;
    Json note =
        Json.object()
            .put("constraint", constraint)
            .put("had_placement", service.json().has("TaskTemplate", "Placement"))
            .put("rollback_to", rollbackTarget)
            .put("replicas", spec.replicas())
            .put("update_config", service.json().at("UpdateConfig"));
    // Any other replicas are spares, which have no place on one server.
    service.setReplicas(1);
    service.setLabel(LABEL, note.toString());
    List<String> constraints = new ArrayList<>(spec.task().constraints());
    constraints.add(constraint);
    service.setConstraints(constraints);
    service
        .json()
        .put(
            "UpdateConfig",
            Map.of("Parallelism", 1, "Order", "stop-first", "FailureAction", "continue"));
  }

  /** Gives the service its settings back, which does not restart a running task. */
  public synchronized void release() {
    isReleased = true;
    try (Daemon daemon = new Daemon(manager)) {
      SwarmApi swarm = new SwarmApi(daemon);
      RollbackTarget.leave(
          swarm,
          service,
          rollbackTargetOf(swarm.service(service)),
          current -> {
            boolean isPinned = current.spec().hasLabel(LABEL);
            removeFrom(current);
            return isPinned;
          });
    }
  }

  /** Makes a copy of a service's spec what it was before any drill. */
  public static void removeFrom(ServiceEditor service) {
    noteOf(service.spec()).ifPresent(note -> undo(service, note));
    service.removeLabel(LABEL);
  }

  private static void undo(ServiceEditor service, Json note) {
    ServiceSpec pinned = service.spec();
    List<String> constraints = new ArrayList<>(pinned.task().constraints());
    constraints.remove(note.text("constraint"));
    service.setConstraints(constraints);
    Json spec = service.json();
    Json placement = spec.at("TaskTemplate", "Placement");
    if (constraints.isEmpty()) {
      placement.remove("Constraints");
    }
    if (!note.flag("had_placement") && placement.fields().isEmpty()) {
      spec.at("TaskTemplate").remove("Placement");
    }
    if (note.has("replicas")) {
      service.setReplicas(note.number("replicas"));
    }
    spec.remove("UpdateConfig");
    if (note.has("update_config")) {
      spec.put("UpdateConfig", note.at("update_config"));
    }
  }
}
