package dev.trivet.installer.restore;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The steps of {@code trivet swarm restore}. Whatever can fail early comes before the services
 * stop. From the first change of a volume until the last, they stay stopped, also after a failure:
 * they would otherwise run on a mixture of two states, or get a new, empty volume.
 */
public final class ServiceRestore {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss").withZone(ZoneOffset.UTC);

  /** Where the earlier data is. */
  public sealed interface Source {}

  /** Each volume's snapshot of this name. */
  public record Snapshot(String name) implements Source {}

  /**
   * A backup.
   *
   * @param paths empty for whole volumes
   */
  public record Backup(Backups repository, String id, List<String> paths) implements Source {}

  /** Each volume's state that was removed or replaced last. */
  public record Trash() implements Source {}

  /**
   * What to restore.
   *
   * @param target a service or a stack
   * @param volumes empty for all of the target
   */
  public record Request(String target, List<String> volumes, Source source) {}

  /**
   * What was restored.
   *
   * @param trashed the earlier states, of those volumes that existed
   */
  public record Result(
      String source, List<String> volumes, List<String> services, List<VolumeRecord> trashed) {}

  private final SwarmApi swarm;
  private final TrivetClient client;
  private final Steps progress;
  private final Source source;
  private final Selection selection;
  private final List<VolumeReplacement> volumes;

  /** The services that are stopped and started again. */
  private final List<Service> users;

  /** The client needs the root role. */
  public ServiceRestore(SwarmApi swarm, TrivetClient client, Steps progress, Request request) {
    this.swarm = swarm;
    this.client = client;
    this.progress = progress;
    this.source = request.source();
    this.selection =
        Selection.of(
            swarm.services(),
            client.volumes().list().stream().map(VolumeRecord::getName).collect(Collectors.toSet()),
            request.target(),
            request.volumes(),
            source instanceof Backup backup ? backup.paths() : List.of());
    this.volumes =
        selection.volumes().stream()
            .map(name -> new VolumeReplacement(client.volumes(), name))
            .toList();
    this.users = selection.users().stream().filter(service -> !hasCompleted(service)).toList();
  }

  /** Whether it is a job that has run to its end, and would run again on the restored data. */
  private boolean hasCompleted(Service service) {
    if (service.spec().task().restartsAfterSuccess()
        || ServiceSuspension.checkpointOf(service).isPresent()) {
      return false;
    }
    List<Task> tasks = swarm.tasks(service);
    return tasks.stream().anyMatch(task -> task.isIn(Task.State.COMPLETE))
        && tasks.stream().allMatch(Task::hasEnded);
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
    Json checkpoint = interrupted.orElseGet(this::plan);
    List<String> services = users.stream().map(Service::name).toList();
    interrupted.ifPresent(_ -> progress.say("continue the interrupted restore"));
    confirm.accept(
        "Stop %s, and restore %s%s from %s? The present state goes to the trash."
            .formatted(
                services.isEmpty() ? "no service" : String.join(", ", services),
                selection.paths().isEmpty() ? "" : String.join(", ", selection.paths()) + " in ",
                String.join(", ", selection.volumes()),
                describe(checkpoint)));
    if (source instanceof Backup backup && !isInPlace()) {
      volumes.forEach(volume -> stage(volume, backup, checkpoint));
    }
    boolean mayStart = users.stream().allMatch(s -> ServiceSuspension.checkpointOf(s).isEmpty());
    try {
      stop(checkpoint);
      mayStart = false;
      volumes.forEach(volume -> replace(volume, checkpoint));
    } catch (TrivetException e) {
      if (mayStart) {
        release();
      }
      throw e.code()
          .exception(
              e.getMessage()
                  + (mayStart
                      ? "; no volume was changed, and the services start again"
                      : "; the services stay stopped until you run the command again"),
              e);
    }
    release();
    progress.say("the data is restored");
    progress.await("the services run", this::servicesNotRunning);
    return new Result(
        describe(checkpoint),
        selection.volumes(),
        services,
        volumes.stream()
            .filter(volume -> checkpoint.number("volumes", volume.name(), "id") != 0)
            .flatMap(volume -> volume.lastInTrash().stream())
            .toList());
  }

  /** A snapshot or some paths change the volume itself, which so keeps its snapshots. */
  private boolean isInPlace() {
    return source instanceof Snapshot || !selection.paths().isEmpty();
  }

  private String request() {
    return selection.volumes()
        + switch (source) {
          case Snapshot snapshot -> " snapshot " + snapshot.name();
          case Backup backup -> " backup " + backup.id() + " " + selection.paths();
          case Trash _ -> " trash";
        };
  }

  /** The checkpoint of the same request, if none of the services has run since. */
  private Optional<Json> interrupted() {
    List<Optional<Json>> found =
        users.stream().map(ServiceSuspension::checkpointOf).distinct().toList();
    return found.size() == 1
        ? found.getFirst().filter(checkpoint -> checkpoint.text("request").equals(request()))
        : Optional.empty();
  }

  /** Checks the source, and returns all that a second run could not find out any more. */
  private Json plan() {
    Json checkpoint =
        Json.object().put("request", request()).put("time", TIME.format(Instant.now()));
    for (VolumeReplacement volume : volumes) {
      Optional<VolumeRecord> present =
          isInPlace() ? Optional.of(volume.requirePresent()) : volume.present();
      Json entry = checkpoint.child("volumes", volume.name());
      entry.put("id", present.map(VolumeRecord::getId).orElse(0L));
      if (source instanceof Snapshot snapshot) {
        requireSnapshot(volume.name(), snapshot.name());
      }
      if (source instanceof Trash) {
        entry.put("trash_id", requireInTrash(volume).getId());
      }
      int snapshots = present.isEmpty() ? 0 : snapshotsOf(volume.name()).size();
      if (!isInPlace() && snapshots > 0) {
        progress.say(
            "the %d snapshots of %s go to the trash with it".formatted(snapshots, volume.name()));
      }
    }
    if (source instanceof Backup backup) {
      checkpoint.put(
          "backup",
          backup.repository().choose(backup.id(), selection.volumes(), selection.paths()));
    }
    return checkpoint;
  }

  private List<String> snapshotsOf(String volume) {
    return client.volumes().snapshots().list(volume).stream().map(VolumeSnapshot::getName).toList();
  }

  private void requireSnapshot(String volume, String name) {
    if (!snapshotsOf(volume).contains(name)) {
      throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
          "%1$s has no snapshot '%2$s'; see 'trivet volume snapshot ls %1$s'%3$s"
              .formatted(volume, name, otherVolumes()));
    }
  }

  private VolumeRecord requireInTrash(VolumeReplacement volume) {
    VolumeRecord removed =
        volume
            .lastInTrash()
            .orElseThrow(() ->
                ErrorCode.VOLUME_NOT_FOUND.exception(
                    "the trash has no earlier state of %s; see 'trivet volume ls --trash'%s"
                        .formatted(volume.name(), otherVolumes())));
    progress.say(
        "the trash has %s as of %s"
            .formatted(
                volume.name(),
                Instant.ofEpochMilli(removed.getRemovedMillis()).truncatedTo(ChronoUnit.SECONDS)));
    return removed;
  }

  private String otherVolumes() {
    return volumes.size() > 1 ? ", or choose the other volumes with --volume" : "";
  }

  private String describe(Json checkpoint) {
    return switch (source) {
      case Snapshot snapshot -> "the snapshot " + snapshot.name();
      case Backup _ -> "the backup " + checkpoint.text("backup");
      case Trash _ -> "the trash";
    };
  }

  private static boolean isSwapped(VolumeReplacement volume, Json checkpoint) {
    long before = checkpoint.number("volumes", volume.name(), "id");
    return volume.present().filter(present -> present.getId() != before).isPresent();
  }

  private void stage(VolumeReplacement volume, Backup backup, Json checkpoint) {
    String id = checkpoint.text("backup");
    String staged = volume.staged(id);
    if (!isSwapped(volume, checkpoint) && !volume.recover(staged)) {
      progress.change(
          "fetch %s as %s".formatted(volume.name(), staged),
          () -> backup.repository().restoreVolume(client, id, volume.name(), staged));
    }
  }

  private void stop(Json checkpoint) {
    progress.say("if the command is interrupted from now on, run it again");
    for (Service service : users) {
      progress.change(
          "stop " + service.name(), () -> ServiceSuspension.stop(swarm, service, checkpoint));
    }
    progress.await("nothing uses the volumes", this::remainingUsers);
  }

  /** A task that waits for a volume has no mount yet, but would take one. */
  private List<String> remainingUsers() {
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

  private void replace(VolumeReplacement volume, Json checkpoint) {
    String name = volume.name();
    String time = checkpoint.text("time");
    progress.say("restore " + name);
    if (isInPlace()) {
      progress.await(
          "an earlier rollback of " + name + " has ended",
          () ->
              volume.requirePresent().getSnapshots().getRollbackGeneration() == 0
                  ? List.of()
                  : List.of("it goes on"));
      volume.copyToTrash(time);
    } else if (isSwapped(volume, checkpoint)) {
      return;
    }
    switch (source) {
      case Snapshot snapshot -> {
        var _ = client.volumes().snapshots().rollback(name, snapshot.name(), /* discard= */ true);
      }
      case Backup backup when isInPlace() ->
          backup
              .repository()
              .restorePaths(client, checkpoint.text("backup"), name, selection.paths());
      case Backup _ -> volume.swapIn(volume.staged(checkpoint.text("backup")));
      case Trash _ -> {
        String staged = volume.staged(time);
        if (!volume.recover(staged)) {
          volume.stageFromTrash(checkpoint.number("volumes", name, "trash_id"), staged);
        }
        volume.swapIn(staged);
      }
    }
  }

  /** Outlasts an election of the swarm's leader. */
  private void release() {
    for (Service service : users) {
      progress.say("start " + service.name());
      progress.retry(
          service.name() + " has its replicas back",
          () -> ServiceSuspension.release(swarm, service));
    }
  }

  /** One task is enough, because the others may be spares that wait for a volume. */
  private List<String> servicesNotRunning() {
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
