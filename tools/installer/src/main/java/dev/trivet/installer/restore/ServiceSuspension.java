package dev.trivet.installer.restore;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.Task;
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

  /** Whether it is a job that has run to its end, and would run again on the restored data. */
  static boolean hasCompleted(SwarmApi swarm, Service service) {
    if (service.spec().task().restartsAfterSuccess() || checkpointOf(service).isPresent()) {
      return false;
    }
    List<Task> tasks = swarm.tasks(service);
    return tasks.stream().anyMatch(task -> task.isIn(Task.State.COMPLETE))
        && tasks.stream().allMatch(Task::hasEnded);
  }

  static void stop(SwarmApi swarm, Service service, Json checkpoint) {
    Service latest = swarm.service(service.id());
    boolean keepsSlots = Replacement.isRenumberedByScaling(latest, swarm.tasks(latest));
    swarm.update(
        service.id(),
        current -> {
          undo(current);
          hold(current, keepsSlots, rollbackTargetOf(latest), checkpoint);
        });
  }

  /**
   * Gives a stopped service another spec, with which it will start. A rollback then changes
   * nothing, because it would lead to a version that does not belong to the data.
   */
  static void replace(SwarmApi swarm, Service service, Json spec, Json checkpoint) {
    swarm.update(
        service.id(),
        current -> {
          boolean keepsSlots =
              noteOf(current.spec()).filter(note -> note.has("replaced")).isPresent();
          current.replaceWith(spec.copy());
          hold(current, keepsSlots, "", checkpoint);
        });
  }

  static void createStopped(SwarmApi swarm, ServiceEditor request, Json checkpoint) {
    hold(request, /* keepsSlots= */ false, "", checkpoint);
    var _ = swarm.create(request.json());
  }

  /** Changes only the checkpoint of a stopped service. */
  static void setCheckpoint(SwarmApi swarm, Service service, Json checkpoint) {
    swarm.update(
        service.id(),
        current ->
            noteOf(current.spec())
                .ifPresent(note ->
                    current.setLabel(LABEL, note.put("checkpoint", checkpoint).toString())));
  }

  private static void hold(
      ServiceEditor service, boolean keepsSlots, String rollbackTarget, Json checkpoint) {
    ServiceSpec spec = service.spec();
    Json note =
        Json.object()
            .put("replicas", spec.replicas())
            .put("rollback_to", rollbackTarget)
            .put("checkpoint", checkpoint);
    if (keepsSlots) {
      note.child("replaced").put(UPDATE_CONFIG, service.json().at(UPDATE_CONFIG));
      // An update would otherwise wait for its first task to run before it stops the next.
      service
          .json()
          .put(
              UPDATE_CONFIG,
              Map.of("Parallelism", 0, "Order", "stop-first", "FailureAction", "continue"));
    }
    if (spec.isGlobal() || keepsSlots) {
      List<String> constraints = new ArrayList<>(spec.task().constraints());
      constraints.add(NOWHERE);
      service.setConstraints(constraints);
    } else {
      service.setReplicas(0);
    }
    service.setLabel(LABEL, note.toString());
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
