package dev.trivet.installer.restore;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.definitions.SavedSwarm;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The steps of {@code trivet swarm restore}. Whatever can fail early comes before the services
 * stop. From the first change of a volume until the last change of a service, they stay stopped,
 * also after a failure: they would otherwise run on a mixture of two states, on another version's
 * data, or on a new, empty volume.
 */
public final class ServiceRestore {

  /** In the checkpoint of the service that starts last, once nothing is left but to start them. */
  private static final String IS_RESTORED = "is_restored";

  /**
   * What to restore.
   *
   * @param target a service, a stack or a volume
   * @param volumes empty for all of the target
   * @param paths empty for whole volumes
   * @param keepsServices whether a stack keeps its present services
   */
  public record Request(
      String target,
      List<String> volumes,
      List<String> paths,
      Source source,
      boolean keepsServices,
      boolean keepsStopped) {}

  /**
   * What was restored.
   *
   * @param trashed the earlier states, of those volumes that existed
   * @param wayBack the command that undoes the restore; empty if no volume existed before it
   */
  public record Result(
      String source,
      List<String> volumes,
      List<String> services,
      List<VolumeRecord> trashed,
      String wayBack) {}

  private final Daemon manager;
  private final SwarmApi swarm;
  private final TrivetClient client;
  private final Steps progress;
  private final SavedStates states;
  private final Request request;
  private final Set<String> existing;
  private final Selection target;
  private final RestorePlan plan;

  /** The client needs the root role. */
  public ServiceRestore(
      SwarmSession session, TrivetClient client, SavedStates states, Request request) {
    this.manager = session.manager();
    this.swarm = session.swarm();
    this.client = client;
    this.progress = session.progress();
    this.states = states;
    this.request = request;
    this.existing =
        client.volumes().list().stream().map(VolumeRecord::getName).collect(Collectors.toSet());
    this.target =
        Selection.of(
            swarm.services(), existing, request.target(), request.volumes(), request.paths());
    this.plan = new RestorePlan(swarm, client, progress, states, request, target, existing);
  }

  /**
   * Runs the restore, or continues an interrupted one of the same request.
   *
   * @param confirm gets a question, and returns only if the user agrees
   */
  public Result run(Consumer<String> confirm) {
    if (client.settings().get().getTrashRetentionMillis() == 0) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the trash is off, so the present state would be lost; run 'trivet cluster set trash-retention 24h'");
    }
    Optional<Json> interrupted = interrupted();
    if (interrupted.filter(checkpoint -> checkpoint.flag(IS_RESTORED)).isPresent()) {
      progress.say(
          "this restore has put the data back already, and only its services are still stopped");
      return finish(interrupted.get());
    }
    interrupted.ifPresent(_ -> progress.say("continue the interrupted restore"));
    SavedState state = interrupted.map(this::stateOf).orElseGet(plan::findState);
    SavedSwarm services = state.services();
    StackReplacement stack =
        services == null ? null : new StackReplacement(manager, progress, target.stack(), services);
    Json checkpoint = interrupted.orElseGet(() -> plan.check(state, stack));
    List<Service> users = usersOf(checkpoint);
    List<VolumeReplacement> volumes = volumesOf(checkpoint);
    confirm.accept(
        "Stop %s, and restore %s%s from %s? The present state goes to the trash."
            .formatted(
                users.isEmpty()
                    ? "no service"
                    : users.stream().map(Service::name).collect(Collectors.joining(", ")),
                target.paths().isEmpty() ? "" : String.join(", ", target.paths()) + " in ",
                String.join(", ", state.volumes()),
                state.describe()));
    if (state.kind() == Source.Kind.BACKUP && !plan.isInPlace(state)) {
      volumes.forEach(volume -> stage(volume, state, checkpoint));
    }
    if (stack != null) {
      stack.prepare();
    }
    if (interrupted.isEmpty()) {
      saveServices(checkpoint);
    }
    boolean mayStart = users.stream().allMatch(s -> ServiceSuspension.checkpointOf(s).isEmpty());
    try {
      stop(users, checkpoint);
      mayStart = false;
      if (plan.isInPlace(state)) {
        volumes.forEach(volume -> saveData(volume, checkpoint));
      }
      volumes.forEach(volume -> replace(volume, state, checkpoint));
      if (stack != null) {
        stack.run(checkpoint, checkpoint.texts("completed"));
      }
    } catch (TrivetException e) {
      if (mayStart) {
        release(users);
      }
      throw e.code()
          .exception(
              e.getMessage()
                  + (users.isEmpty()
                      ? "; run the command again"
                      : mayStart
                          ? "; no volume was changed, and the services start again"
                          : "; the services stay stopped until you run the command again"),
              e);
    }
    progress.say("the data is restored");
    return finish(checkpoint);
  }

  private Result finish(Json checkpoint) {
    List<Service> stopped = stopped();
    if (!stopped.isEmpty()) {
      ServiceSuspension.setCheckpoint(
          swarm, stopped.getLast(), checkpoint.copy().put(IS_RESTORED, true));
    }
    if (!request.keepsStopped()) {
      release(stopped);
      progress.await("the services run", () -> notRunning(stopped));
    }
    if (!target.stack().isEmpty()) {
      StackRecord.list(manager, StackRecord.Kind.UNDO, target.stack()).stream()
          .filter(undo ->
              client.volumes().trash().stream()
                  .noneMatch(removed ->
                      undo.volumes().containsValue(removed.getId())
                          || removed.getName().endsWith(undo.name())))
          .forEach(undo -> undo.delete(manager));
    }
    return new Result(
        checkpoint.text("source"),
        List.copyOf(checkpoint.fields("volumes").keySet()),
        stopped.stream().map(Service::name).toList(),
        idsOf(checkpoint).keySet().stream()
            .flatMap(name -> new VolumeReplacement(client.volumes(), name).lastInTrash().stream())
            .toList(),
        wayBack(checkpoint));
  }

  private String wayBack(Json checkpoint) {
    Set<String> volumes = idsOf(checkpoint).keySet();
    return volumes.isEmpty()
        ? ""
        : "trivet swarm restore "
            + request.target()
            + " --trash"
            + (target.stack().isEmpty()
                ? volumes.stream().map(name -> " --volume " + name).collect(Collectors.joining())
                : request.keepsServices() ? " --data-only" : "");
  }

  private Optional<Json> checkpointOf(Service service) {
    return ServiceSuspension.checkpointOf(service)
        .filter(checkpoint -> checkpoint.text("request").equals(plan.signature()));
  }

  /** The services that this restore keeps stopped, in the order in which they start. */
  private List<Service> stopped() {
    return swarm.services().stream()
        .filter(service -> checkpointOf(service).isPresent())
        .sorted(Comparator.comparing(Service::name))
        .toList();
  }

  /**
   * The checkpoint of the same request, if its data is restored, or none of the services has run
   * since.
   */
  private Optional<Json> interrupted() {
    return stopped().reversed().stream()
        .findFirst()
        .flatMap(this::checkpointOf)
        .filter(checkpoint ->
            checkpoint.flag(IS_RESTORED)
                || usersOf(checkpoint).stream()
                    .allMatch(user -> checkpointOf(user).equals(Optional.of(checkpoint))));
  }

  private SavedState stateOf(Json checkpoint) {
    Source.Kind kind = Source.Kind.valueOf(checkpoint.text("kind"));
    String name = checkpoint.text("name");
    return new SavedState(
        kind,
        name,
        Instant.ofEpochMilli(checkpoint.number("taken_millis")),
        List.copyOf(checkpoint.fields("volumes").keySet()),
        checkpoint.flag("has_services") ? states.servicesOf(kind, name, target.stack()) : null);
  }

  /** The ids of the volumes that existed before the restore. */
  private static Map<String, Long> idsOf(Json checkpoint) {
    Map<String, Long> ids = new TreeMap<>();
    checkpoint.fields("volumes").forEach((name, entry) -> ids.put(name, entry.number("id")));
    ids.values().removeIf(id -> id == 0);
    return ids;
  }

  private List<VolumeReplacement> volumesOf(Json checkpoint) {
    return checkpoint.fields("volumes").keySet().stream()
        .map(name -> new VolumeReplacement(client.volumes(), name))
        .toList();
  }

  /** The services to stop. Paths go into a shared volume while it is in use. */
  private List<Service> usersOf(Json checkpoint) {
    if (checkpoint.flag("is_live")) {
      return List.of();
    }
    return target
        .withVolumes(swarm.services(), List.copyOf(checkpoint.fields("volumes").keySet()), existing)
        .users()
        .stream()
        .filter(service ->
            checkpoint.texts("completed").contains(service.name())
                || !ServiceSuspension.hasCompleted(swarm, service))
        .toList();
  }

  private static boolean isSwapped(VolumeReplacement volume, Json checkpoint) {
    long before = checkpoint.number("volumes", volume.name(), "id");
    return volume.present().filter(present -> present.getId() != before).isPresent();
  }

  private void stage(VolumeReplacement volume, SavedState backup, Json checkpoint) {
    String staged = volume.staged(backup.name());
    if (!isSwapped(volume, checkpoint) && !volume.recover(staged)) {
      states.fetch(backup, volume.name(), staged);
    }
  }

  private void saveServices(Json checkpoint) {
    if (!target.stack().isEmpty() && !request.keepsServices()) {
      new StackRecord(
              StackRecord.Kind.UNDO,
              target.stack(),
              checkpoint.text("time"),
              0,
              idsOf(checkpoint),
              SwarmDefinitions.ofStack(manager, target.stack()))
          .write(manager);
    }
    if (!wayBack(checkpoint).isEmpty()) {
      progress.say("to return to the present state afterwards: " + wayBack(checkpoint));
    }
  }

  private void stop(List<Service> users, Json checkpoint) {
    progress.say("if the command is interrupted from now on, run it again");
    for (Service service : users) {
      progress.change(
          "stop " + service.name(), () -> ServiceSuspension.stop(swarm, service, checkpoint));
    }
    if (!checkpoint.flag("is_live")) {
      progress.await(
          "nothing uses the volumes", () -> remainingUsers(users, volumesOf(checkpoint)));
    }
  }

  /** A task that waits for a volume has no mount yet, but would take one. */
  private List<String> remainingUsers(List<Service> users, List<VolumeReplacement> volumes) {
    Set<String> up =
        swarm.nodes().stream()
            .filter(server -> !server.isDown())
            .map(SwarmNode::id)
            .collect(Collectors.toSet());
    List<String> remaining = new ArrayList<>();
    for (Service service : users) {
      swarm.tasks(service).stream()
          .filter(task -> up.contains(task.nodeId()))
          .filter(task ->
              task.isIn(
                  Task.State.PREPARING, Task.State.READY, Task.State.STARTING, Task.State.RUNNING))
          .forEach(task -> remaining.add("a task of " + service.name() + " is " + task.state()));
    }
    volumes.forEach(volume -> remaining.addAll(volume.mounts()));
    return remaining;
  }

  private void saveData(VolumeReplacement volume, Json checkpoint) {
    progress.await(
        "an earlier rollback of " + volume.name() + " has ended",
        () ->
            volume.requirePresent().getSnapshots().getRollbackGeneration() == 0
                ? List.of()
                : List.of("it goes on"));
    volume.copyToTrash(checkpoint.text("time"));
  }

  private void replace(VolumeReplacement volume, SavedState state, Json checkpoint) {
    String name = volume.name();
    progress.say("restore " + name);
    if (!target.paths().isEmpty()) {
      states.restorePaths(state, target.paths(), name);
    } else if (state.kind() == Source.Kind.SNAPSHOT) {
      var _ = client.volumes().snapshots().rollback(name, state.name(), /* discard= */ true);
    } else if (!isSwapped(volume, checkpoint)) {
      String staged =
          volume.staged(
              state.kind() == Source.Kind.BACKUP ? state.name() : checkpoint.text("time"));
      if (state.kind() == Source.Kind.TRASH && !volume.recover(staged)) {
        volume.stageFromTrash(checkpoint.number("volumes", name, "trash_id"), staged);
      }
      volume.swapIn(staged);
    }
  }

  /** Outlasts an election of the swarm's leader. */
  private void release(List<Service> users) {
    for (Service service : users) {
      progress.say("start " + service.name());
      progress.retry(
          service.name() + " has its replicas back",
          () -> ServiceSuspension.release(swarm, service));
    }
  }

  /** One task is enough, because the others may be spares that wait for a volume. */
  private List<String> notRunning(List<Service> users) {
    List<String> problems = new ArrayList<>();
    for (Service service : users) {
      ServiceSpec spec = swarm.service(service.id()).spec();
      boolean isMeantToRun =
          (spec.isGlobal() || spec.replicas() > 0) && spec.task().restartsAfterSuccess();
      List<Task> tasks = swarm.tasks(service);
      if (isMeantToRun && tasks.stream().noneMatch(Task::isRunning)) {
        problems.add(
            service.name()
                + " is "
                + tasks.stream().findFirst().map(Task::describe).orElse("not scheduled"));
      }
    }
    return problems;
  }
}
