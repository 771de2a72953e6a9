package dev.trivet.installer.restore;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.moves.Replacement;
import dev.trivet.docker.swarm.RollbackTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a service stopped during a restore. The update that stops it also stores how to undo that,
 * and the restore's checkpoint, in a label, so a command on any manager can continue.
 */
final class ServiceSuspension {
  static final String LABEL = "trivet.restore";

  /**
   * No server matches this. It stops a global service, which has no replicas to take away, and one
   * whose replicas would return with other numbers, and so with other volumes.
   */
  private static final String NOWHERE = "node.id==stopped-by-trivet-restore";

  private static final String UPDATE_CONFIG = "UpdateConfig";

  private ServiceSuspension() {}

  /** Empty also if someone has started the service since. */
  static Optional<Json> checkpointOf(Service service) {
    return noteOf(service.spec()).map(note -> note.at("checkpoint"));
  }

  static void stop(SwarmApi swarm, Service service, Json checkpoint) {
    Service latest = swarm.service(service.id());
    boolean keepsSlots = Replacement.isRenumberedByScaling(latest, swarm.tasks(latest));
    swarm.update(
        service.id(),
        current -> {
          undo(current);
          ServiceSpec spec = current.spec();
          Json note =
              Json.object()
                  .put("replicas", spec.replicas())
                  .put("rollback_to", rollbackTargetOf(latest))
                  .put("checkpoint", checkpoint);
          if (keepsSlots) {
            note.child("replaced").put(UPDATE_CONFIG, current.json().at(UPDATE_CONFIG));
            // An update would otherwise wait for its first task to run before it stops the next.
            current
                .json()
                .put(
                    UPDATE_CONFIG,
                    Map.of("Parallelism", 0, "Order", "stop-first", "FailureAction", "continue"));
          }
          if (spec.isGlobal() || keepsSlots) {
            List<String> constraints = new ArrayList<>(spec.task().constraints());
            constraints.add(NOWHERE);
            current.setConstraints(constraints);
          } else {
            current.setReplicas(0);
          }
          current.setLabel(LABEL, note.toString());
        });
  }

  static void release(SwarmApi swarm, Service service) {
    RollbackTarget.leave(
        swarm,
        service.id(),
        rollbackTargetOf(swarm.service(service.id())),
        current -> {
          boolean isHeld = current.spec().hasLabel(LABEL);
          undo(current);
          return isHeld;
        });
  }

  /** Makes a spec what it was before any restore. */
  static void undo(ServiceEditor service) {
    noteOf(service.spec()).ifPresent(note -> start(service, note));
    service.removeLabel(LABEL);
  }

  private static void start(ServiceEditor service, Json note) {
    List<String> constraints = new ArrayList<>(service.spec().task().constraints());
    if (constraints.remove(NOWHERE)) {
      service.setConstraints(constraints);
    } else {
      service.setReplicas(note.number("replicas"));
    }
    note.fields("replaced").forEach(service.json()::put);
  }

  private static String rollbackTargetOf(Service service) {
    return noteOf(service.spec())
        .map(note -> note.text("rollback_to"))
        .orElseGet(() -> RollbackTarget.of(service));
  }

  private static Optional<Json> noteOf(ServiceSpec spec) {
    boolean isStopped =
        spec.task().constraints().contains(NOWHERE) || (!spec.isGlobal() && spec.replicas() == 0);
    return Optional.of(spec.label(LABEL))
        .filter(text -> isStopped && text.startsWith("{"))
        .map(Json::parse);
  }
}
