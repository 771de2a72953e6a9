package dev.trivet.installer.restore;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.Volumes;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.proto.definitions.SavedSwarm;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The steps of {@code trivet swarm snapshot}. The services are saved first, and tied to the
 * volumes' snapshots last, so a second run finishes or replaces what an interrupted one has left.
 */
public final class StackSnapshot {
  private static final DateTimeFormatter DEFAULT_NAME =
      DateTimeFormatter.ofPattern("'manual-'uuuu-MM-dd-HHmmss").withZone(ZoneOffset.UTC);

  private final Daemon manager;
  private final Volumes volumes;
  private final Steps progress;
  private final String stack;

  public StackSnapshot(Daemon manager, TrivetClient client, Steps progress, String stack) {
    this.manager = manager;
    this.volumes = client.volumes();
    this.progress = progress;
    this.stack = stack;
  }

  /** Without a name, the snapshot is named after the time. */
  public SavedState take(String givenName, Clock clock) {
    String name = givenName.isEmpty() ? DEFAULT_NAME.format(clock.instant()) : givenName;
    if (name.matches("(?i)latest|yesterday")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + name + "' stands for a time; choose another name");
    }
    SavedSwarm services = SwarmDefinitions.requireStack(manager, stack);
    Optional<StackRecord> earlier =
        StackRecord.find(manager, StackRecord.Kind.SNAPSHOT, stack, name);
    if (earlier.isPresent() && earlier.get().takenMillis() == 0) {
      List<Long> instants =
          earlier.get().volumes().keySet().stream()
              .map(volume -> takenMillisOf(volume, name))
              .distinct()
              .toList();
      if (instants.size() == 1 && instants.getFirst() != 0) {
        progress.say("finish the interrupted snapshot");
        return finish(earlier.get(), instants.getFirst());
      }
    }
    Map<String, Long> ids = idsOf(services);
    Set<String> affected = new TreeSet<>(ids.keySet());
    earlier.ifPresent(each -> affected.addAll(each.volumes().keySet()));
    for (String volume : affected) {
      if (takenMillisOf(volume, name) != 0) {
        throw ErrorCode.SNAPSHOT_EXISTS.exception(
            "%s has a snapshot '%s' already; choose another name, or run 'trivet swarm snapshot %s %s --remove'"
                .formatted(volume, name, stack, name));
      }
    }
    requireSettled();
    StackRecord record = new StackRecord(StackRecord.Kind.SNAPSHOT, stack, name, 0, ids, services);
    record.write(manager);
    List<VolumeSnapshot> taken;
    try {
      taken = volumes.snapshots().create(name, List.copyOf(ids.keySet()));
    } catch (TrivetException e) {
      if (e.code().effect() != Effect.UNKNOWN) {
        record.delete(manager);
      }
      throw e;
    }
    return finish(record, taken.getFirst().getCreatedMillis());
  }

  /** While swarm replaces tasks, the data may be of the version before the one that is saved. */
  private void requireSettled() {
    SwarmApi swarm = new SwarmApi(manager);
    for (Service service : Selection.ofStack(swarm.services(), stack)) {
      if ((service.isUpdating() || service.isUpdatePaused())
          && swarm.tasks(service).stream()
              .anyMatch(task -> task.isRunning() && !service.isCurrent(task))) {
        throw ErrorCode.CHECK_FAILED.exception(
            "%1$s is being updated, and still runs its earlier version; wait for that, or run 'docker service rollback %1$s'"
                .formatted(service.name()));
      }
    }
  }

  private Map<String, Long> idsOf(SavedSwarm services) {
    Map<String, Long> ids = new TreeMap<>();
    volumes.list().forEach(volume -> ids.put(volume.getName(), volume.getId()));
    ids.keySet().retainAll(SwarmDefinitions.volumesOf(services, ids.keySet()));
    if (ids.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(stack + " mounts no Trivet volume");
    }
    return ids;
  }

  private SavedState finish(StackRecord record, long millis) {
    record.markTaken(manager, millis);
    for (StackRecord other : StackRecord.list(manager, StackRecord.Kind.SNAPSHOT, stack)) {
      if (other.takenMillis() != 0 && !isKept(other)) {
        other.delete(manager);
      }
    }
    return new SavedState(
        Source.Kind.SNAPSHOT,
        record.name(),
        Instant.ofEpochMilli(millis),
        List.copyOf(record.volumes().keySet()),
        record.services());
  }

  /** Whether one of its snapshots exists, or may come back from the trash. */
  private boolean isKept(StackRecord record) {
    return record.volumes().keySet().stream()
            .anyMatch(volume -> takenMillisOf(volume, record.name()) != 0)
        || volumes.trash().stream()
            .anyMatch(removed ->
                record.volumes().containsKey(removed.getName())
                    && removed.getSnapshots().getCount() > 0);
  }

  /** Those that the whole stack can be restored from, oldest first. */
  public List<SavedState> list() {
    return SnapshotChoice.read(
            manager,
            volumes,
            stack,
            List.copyOf(idsOf(SwarmDefinitions.requireStack(manager, stack)).keySet()))
        .all();
  }

  /** Deletes the snapshots of this name, and returns their volumes. */
  public List<String> remove(String name) {
    Optional<StackRecord> record =
        StackRecord.find(manager, StackRecord.Kind.SNAPSHOT, stack, name);
    List<String> having =
        record
            .map(StackRecord::volumes)
            .orElseGet(() -> idsOf(SwarmDefinitions.requireStack(manager, stack)))
            .keySet()
            .stream()
            .filter(volume -> takenMillisOf(volume, name) != 0)
            .toList();
    if (having.isEmpty() && record.isEmpty()) {
      throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
          "%s has no snapshot '%s'".formatted(stack, name));
    }
    having.forEach(volume -> volumes.snapshots().delete(volume, name));
    record.ifPresent(each -> each.delete(manager));
    return having;
  }

  /** Zero if there is no such snapshot. */
  private long takenMillisOf(String volume, String name) {
    return SnapshotChoice.instantsOf(volumes, volume).getOrDefault(name, 0L);
  }
}
