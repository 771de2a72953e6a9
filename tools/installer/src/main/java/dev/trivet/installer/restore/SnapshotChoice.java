package dev.trivet.installer.restore;

import dev.trivet.client.Volumes;
import dev.trivet.docker.http.Daemon;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.proto.definitions.SavedSwarm;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which snapshots give a state of several volumes. Once it is read, it does no I/O.
 *
 * @param volumes those that are wanted of a snapshot that has no record
 * @param instants by volume and then by name, when each snapshot was taken
 * @param records those of the stack; empty if no whole stack is wanted
 */
record SnapshotChoice(
    List<String> volumes, Map<String, Map<String, Long>> instants, List<StackRecord> records) {
  /** The stack's name is empty if only these volumes are wanted. */
  static SnapshotChoice read(Daemon manager, Volumes cluster, String stack, List<String> volumes) {
    List<StackRecord> records =
        stack.isEmpty() ? List.of() : StackRecord.list(manager, StackRecord.Kind.SNAPSHOT, stack);
    Map<String, Map<String, Long>> instants = new HashMap<>();
    Stream.concat(
            volumes.stream(), records.stream().flatMap(each -> each.volumes().keySet().stream()))
        .distinct()
        .forEach(volume -> instants.put(volume, instantsOf(cluster, volume)));
    return new SnapshotChoice(volumes, instants, records);
  }

  /** Empty for a volume that does not exist. */
  static Map<String, Long> instantsOf(Volumes cluster, String volume) {
    return ClusterConnection.findVolume(cluster, volume).stream()
        .flatMap(_ -> cluster.snapshots().list(volume).stream())
        .collect(Collectors.toMap(VolumeSnapshot::getName, VolumeSnapshot::getCreatedMillis));
  }

  /**
   * Those that are of one instant, oldest first. At the same instant, one with services comes last.
   */
  List<SavedState> all() {
    return instants.values().stream()
        .flatMap(each -> each.keySet().stream())
        .distinct()
        .sorted()
        .flatMap(name -> ofOneInstant(name).stream())
        .sorted(
            Comparator.comparing(SavedState::time).thenComparing(state -> state.services() != null))
        .toList();
  }

  Optional<SavedState> newest(Instant limit) {
    return all().reversed().stream().filter(state -> !state.time().isAfter(limit)).findFirst();
  }

  boolean isName(String text) {
    return instants.values().stream().anyMatch(each -> each.containsKey(text));
  }

  /**
   * The snapshots of a name.
   *
   * @param allowsMixture whether they may be of different instants
   */
  SavedState named(String name, boolean allowsMixture) {
    Optional<SavedState> found = ofOneInstant(name);
    if (found.isPresent()) {
      return found.get();
    }
    for (String volume : volumes) {
      if (instantOf(volume, name) == 0) {
        throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
            "%1$s has no snapshot '%2$s'; see 'trivet volume snapshot ls %1$s'%3$s"
                .formatted(
                    volume,
                    name,
                    volumes.size() > 1 ? ", or restore the other volumes with --volume" : ""));
      }
    }
    if (!allowsMixture || volumes.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the snapshots '%s' of %s are not of one instant, so together they may be a state that no crash could leave; to restore them anyway, name each with --volume"
              .formatted(name, String.join(", ", volumes)));
    }
    return state(name, volumes, null);
  }

  private Optional<SavedState> ofOneInstant(String name) {
    for (StackRecord record : records) {
      if (record.name().equals(name)
          && record.takenMillis() != 0
          && record.volumes().keySet().stream()
              .allMatch(volume -> instantOf(volume, name) == record.takenMillis())) {
        return Optional.of(state(name, List.copyOf(record.volumes().keySet()), record.services()));
      }
    }
    List<Long> times = volumes.stream().map(volume -> instantOf(volume, name)).distinct().toList();
    return times.size() == 1 && times.getFirst() != 0
        ? Optional.of(state(name, volumes, null))
        : Optional.empty();
  }

  private SavedState state(String name, List<String> having, @Nullable SavedSwarm services) {
    return new SavedState(
        Source.Kind.SNAPSHOT,
        name,
        Instant.ofEpochMilli(instantOf(having.getFirst(), name)),
        having,
        services);
  }

  private long instantOf(String volume, String name) {
    return instants.getOrDefault(volume, Map.of()).getOrDefault(name, 0L);
  }
}
