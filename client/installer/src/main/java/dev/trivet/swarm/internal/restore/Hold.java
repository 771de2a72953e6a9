package dev.trivet.swarm.internal.restore;

import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.internal.api.Service;
import dev.trivet.swarm.docker.internal.api.ServiceEditor;
import dev.trivet.swarm.docker.internal.api.ServiceSpec;
import dev.trivet.swarm.docker.internal.api.SwarmApi;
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
    return noteOf(service.spec()).map(note -> note.at("checkpoint"));
  }

  static void stop(SwarmApi swarm, Service service, Json checkpoint) {
    swarm.update(
        service.id(),
        current -> {
          undo(current);
          ServiceSpec spec = current.spec();
          Json note = Json.object().put("replicas", spec.replicas()).put("checkpoint", checkpoint);
          current.setLabel(LABEL, note.toString());
          if (spec.isGlobal()) {
            List<String> constraints = new ArrayList<>(spec.task().constraints());
            constraints.add(NOWHERE);
            current.setConstraints(constraints);
          } else {
            current.setReplicas(0);
          }
        });
  }

  /** It takes two updates, so that {@code docker service rollback} does not stop it again. */
  static void release(SwarmApi swarm, Service service) {
    swarm.update(service.id(), Hold::start);
    swarm.update(service.id(), Hold::undo);
  }

  /** Makes a spec what it was before any restore. */
  static void undo(ServiceEditor service) {
    start(service);
    service.removeLabel(LABEL);
  }

  private static void start(ServiceEditor service) {
    ServiceSpec spec = service.spec();
    Optional<Json> note = noteOf(spec);
    if (note.isEmpty()) {
      return;
    }
    service.setLabel(LABEL, "released");
    if (spec.isGlobal()) {
      List<String> constraints = new ArrayList<>(spec.task().constraints());
      constraints.remove(NOWHERE);
      service.setConstraints(constraints);
    } else {
      service.setReplicas(note.get().number("replicas"));
    }
  }

  private static Optional<Json> noteOf(ServiceSpec spec) {
    boolean isStopped =
        spec.isGlobal() ? spec.task().constraints().contains(NOWHERE) : spec.replicas() == 0;
    return Optional.of(spec.label(LABEL))
        .filter(text -> isStopped && text.startsWith("{"))
        .map(Json::parse);
  }
}
