package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.DeleteSnapshot;
import dev.trivet.proto.volumes.FlushMounts;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.proto.volumes.SnapshotId;
import dev.trivet.proto.volumes.SnapshotList;
import dev.trivet.proto.volumes.SnapshotPeriod;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.layers.SnapshotTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/** Applies users' commands for snapshots. Each makes all its checks before it writes. */
public final class SnapshotCommands {
  /** Per volume. A schedule's snapshots have their own limit. */
  public static final int MAX_MANUAL_SNAPSHOTS = 256;

  /** In one command. */
  public static final int MAX_VOLUMES = 64;

  private static final String BEFORE_ROLLBACK = "before-rollback-";

  private final EntryContext context;
  private final Consumer<VolumeRecord> requireWrite;

  private SnapshotCommands(EntryContext context, Consumer<VolumeRecord> requireWrite) {
    this.context = context;
    this.requireWrite = requireWrite;
  }

  /**
   * The outcome lists the snapshots that were taken or deleted.
   *
   * @param requireWrite throws unless the caller may change the volume
   */
  public static Outcome apply(
      EntryContext context, SnapshotCommand command, Consumer<VolumeRecord> requireWrite) {
    SnapshotCommands commands = new SnapshotCommands(context, requireWrite);
    try {
      return switch (command.getKindCase()) {
        case CREATE -> commands.create(command.getCreate());
        case DELETE -> commands.delete(command.getDelete());
        case ROLLBACK -> commands.rollback(command.getRollback());
        case FLUSH -> commands.flush(command.getFlush());
        case KIND_NOT_SET ->
            EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "the snapshot command is empty");
      };
    } catch (TrivetException rejection) {
      return Mutations.reject(rejection);
    }
  }

  private Outcome create(CreateSnapshot command) {
    requireName(command.getName());
    if (command.getVolumesCount() == 0 || command.getVolumesCount() > MAX_VOLUMES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a snapshot covers 1 to " + MAX_VOLUMES + " volumes, got " + command.getVolumesCount());
    }
    List<VolumeRecord> volumes = new ArrayList<>();
    for (String name : command.getVolumesList().stream().distinct().toList()) {
      VolumeRecord volume = writable(name);
      requireRoom(volume, command.getName());
      SnapshotLimits.requireRoom(context.rows(), volume);
      volumes.add(volume);
    }
    Journals.requireClosed(context, volumes);
    return outcome(volumes.stream().map(volume -> take(volume, command.getName())).toList());
  }

  private Outcome flush(FlushMounts command) {
    List<VolumeRecord> volumes =
        command.getVolumesList().stream()
            .map(name -> VolumeQueries.volume(context.rows(), name))
            .filter(Objects::nonNull)
            .toList();
    volumes.forEach(requireWrite);
    for (VolumeRecord volume : volumes) {
      var _ = MountFlushes.request(context, volume);
    }
    return outcome(List.of());
  }

  private Outcome delete(DeleteSnapshot command) {
    VolumeRecord volume = writable(command.getVolume());
    VolumeSnapshot snapshot = VolumeView.requireSnapshot(context.rows(), volume, command.getName());
    if (command.hasId()) {
      requireSame(snapshot, command.getId());
    }
    Snapshots.delete(context, snapshot);
    return outcome(List.of(snapshot.toBuilder().setVolume(volume.getName()).build()));
  }

  private static void requireSame(VolumeSnapshot snapshot, SnapshotId id) {
    if (snapshot.getVolumeId() != id.getVolumeId()
        || snapshot.getGeneration() != id.getGeneration()) {
      throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
          "another snapshot has taken the name " + snapshot.getName());
    }
  }

  private Outcome rollback(RollbackVolume command) {
    VolumeRecord volume = writable(command.getVolume());
    VolumeSnapshot target = VolumeView.requireSnapshot(context.rows(), volume, command.getName());
    if (command.hasId()) {
      requireSame(target, command.getId());
    }
    Rollback.requireNone(volume);
    requireQuota(volume.getQuotaBytes(), target.getUsedBytes(), target.getInodeCount());
    String replacedName = BEFORE_ROLLBACK + (volume.getSnapshots().getGeneration() + 1);
    if (!command.getDiscard()) {
      requireRoom(volume, replacedName);
      SnapshotLimits.requireRoom(context.rows(), volume, name -> name.startsWith(BEFORE_ROLLBACK));
    }
    Outcome inUse = SessionCommands.rejectInUse(context, volume, true);
    if (inUse != null) {
      return inUse;
    }
    List<VolumeSnapshot> taken =
        command.getDiscard() ? List.of() : List.of(take(volume, replacedName));
    Rollback.start(context, target);
    return outcome(taken);
  }

  /** Rejects a state that a volume with this quota cannot hold. */
  static void requireQuota(long quotaBytes, long usedBytes, long inodeCount) {
    long counted = FileLimits.countedBytes(usedBytes, inodeCount);
    if (quotaBytes != 0 && Long.compareUnsigned(counted, quotaBytes) > 0) {
      throw ErrorCode.QUOTA_EXCEEDED.exception(
          "the source holds "
              + counted
              + " bytes, more than the quota of "
              + Long.toUnsignedString(quotaBytes));
    }
  }

  private VolumeSnapshot take(VolumeRecord volume, String name) {
    return Snapshots.take(context, volume.getId(), name, SnapshotPeriod.SNAPSHOT_PERIOD_MANUAL)
        .toBuilder()
        .setVolume(volume.getName())
        .build();
  }

  private VolumeRecord writable(String name) {
    VolumeRecord volume = VolumeView.requireVolume(context.rows(), name);
    requireWrite.accept(volume);
    return volume;
  }

  private void requireRoom(VolumeRecord volume, String name) {
    Rollback.requireNone(volume);
    List<VolumeSnapshot> existing = SnapshotTable.named(context.rows(), volume.getId());
    if (existing.stream().anyMatch(each -> each.getName().equals(name))) {
      throw ErrorCode.SNAPSHOT_EXISTS.exception(
          "snapshot " + volume.getName() + "@" + name + " exists");
    }
    long manual =
        existing.stream()
            .filter(each -> each.getPeriod() == SnapshotPeriod.SNAPSHOT_PERIOD_MANUAL)
            .count();
    if (manual >= MAX_MANUAL_SNAPSHOTS) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "volume "
              + volume.getName()
              + " has "
              + manual
              + " manual snapshots, which is the limit: delete one first");
    }
  }

  private static void requireName(String name) {
    if (name.equals(SnapshotName.NOW)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the snapshot name 'now' is reserved for the present state");
    }
    if (!VolumeCommands.isVolumeName(name)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a snapshot's name has 1 to 255 letters, digits, '_', '.' and '-' and begins with a letter"
              + " or digit, got '"
              + name
              + "'");
    }
  }

  private static Outcome outcome(List<VolumeSnapshot> snapshots) {
    return Outcome.newBuilder()
        .setVolumeSnapshots(SnapshotList.newBuilder().addAllSnapshots(snapshots))
        .build();
  }
}
