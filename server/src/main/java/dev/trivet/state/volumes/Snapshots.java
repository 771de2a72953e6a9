package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotPeriod;
import dev.trivet.proto.volumes.SnapshotState;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.function.Consumer;

/**
 * The life cycle of snapshots. Each method takes constant time and rewrites the volume's row, so a
 * copy of that row that the caller holds is stale afterwards.
 *
 * <p>Invariants: a snapshot exists while it has a name or a user; a volume's rows exist while one
 * of its snapshots has a user; {@link SnapshotState} agrees with the snapshot table.
 */
final class Snapshots {
  /** Sessions, unfinished clones and rollbacks on one volume's snapshots. */
  private static final int MAX_USERS = 256;

  private Snapshots() {}

  static VolumeSnapshot take(
      EntryContext context, long volumeId, String name, SnapshotPeriod period) {
    VolumeRecord volume = volume(context.rows(), volumeId);
    VolumeSnapshot snapshot =
        VolumeSnapshot.newBuilder()
            .setVolumeId(volumeId)
            .setGeneration(volume.getSnapshots().getGeneration() + 1)
            .setName(name)
            .setCreatedMillis(context.timeMillis())
            .setUsedBytes(volume.getUsedBytes())
            .setInodeCount(volume.getInodeCount())
            .setNextInode(volume.getNextInode())
            .setPeriod(period)
            .build();
    SnapshotTable.put(context.rows(), snapshot);
    change(
        context,
        volumeId,
        state ->
            setNewest(state, snapshot)
                .setGeneration(snapshot.getGeneration())
                .setCount(state.getCount() + (name.isEmpty() ? 0 : 1)));
    return snapshot;
  }

  /** Frees a snapshot's name. */
  static void delete(EntryContext context, VolumeSnapshot snapshot) {
    change(context, snapshot.getVolumeId(), state -> state.setCount(state.getCount() - 1));
    keepOrDrop(context, snapshot.toBuilder().clearName().build());
  }

  /**
   * Adds a user to a snapshot, or to a new temporary one. Changes no snapshot if it throws.
   *
   * @throws dev.trivet.errors.TrivetException if there is no such snapshot, or no room for a user
   */
  static VolumeSnapshot acquire(EntryContext context, VolumeRecord volume, SnapshotName name) {
    requireRoomForUser(volume);
    String existing = name.existing();
    if (existing != null) {
      return acquire(context, VolumeView.requireSnapshot(context.rows(), volume, existing));
    }
    Rollback.requireNone(volume);
    SnapshotLimits.requireRoom(context.rows(), volume, String::isEmpty);
    Journals.requireClosed(context, List.of(volume));
    return acquire(
        context, take(context, volume.getId(), "", SnapshotPeriod.SNAPSHOT_PERIOD_MANUAL));
  }

  static VolumeSnapshot acquire(EntryContext context, VolumeSnapshot snapshot) {
    VolumeSnapshot used = snapshot.toBuilder().setUsers(snapshot.getUsers() + 1).build();
    SnapshotTable.put(context.rows(), used);
    change(context, used.getVolumeId(), state -> state.setUsers(state.getUsers() + 1));
    return used;
  }

  /** Removes a user. The last one takes a deleted snapshot or a destroyed volume with it. */
  static void release(EntryContext context, long volumeId, long generation) {
    VolumeSnapshot snapshot = SnapshotTable.require(context.rows(), volumeId, generation);
    change(context, volumeId, state -> state.setUsers(state.getUsers() - 1));
    keepOrDrop(context, snapshot.toBuilder().setUsers(snapshot.getUsers() - 1).build());
    SnapshotState state = volume(context.rows(), volumeId).getSnapshots();
    if (state.getIsRetired() && state.getUsers() == 0) {
      VolumeCommands.destroy(context, volumeId);
    }
  }

  /**
   * Detaches a volume that is being destroyed from its schedule and its origin.
   *
   * @return false if its rows must stay for now, because a snapshot has users
   */
  static boolean retire(EntryContext context, long volumeId) {
    SnapshotSchedules.stop(context, volume(context.rows(), volumeId));
    SnapshotState state = volume(context.rows(), volumeId).getSnapshots();
    if (state.getUsers() > 0) {
      change(context, volumeId, changed -> changed.setIsRetired(true));
      return false;
    }
    if (state.getOriginVolumeId() != 0) {
      release(context, state.getOriginVolumeId(), state.getOriginGeneration());
    }
    return true;
  }

  static void change(EntryContext context, long volumeId, Consumer<SnapshotState.Builder> change) {
    VolumeRecord.Builder volume = volume(context.rows(), volumeId).toBuilder();
    change.accept(volume.getSnapshotsBuilder());
    var _ = VolumeCommands.write(context, volume.build());
  }

  /** Makes the cleaner visit a volume whose space has changed without a write. */
  static void requestSurvey(EntryContext context, long volumeId) {
    VolumeRecord volume = volume(context.rows(), volumeId);
    VolumeRecord.Builder changed = volume.toBuilder().setChangedBytes(volume.getChangedBytes() + 1);
    if (volume.getSnapshots().getNewestGeneration() == 0) {
      changed.clearSnapshotBytes();
    }
    var _ = VolumeCommands.write(context, changed.build());
  }

  /** A volume that is known to exist. */
  static VolumeRecord volume(Rows rows, long id) {
    VolumeRecord volume = VolumeQueries.volume(rows, id);
    if (volume == null) {
      throw new IllegalStateException("volume " + id + " has no row");
    }
    return volume;
  }

  private static void requireRoomForUser(VolumeRecord volume) {
    if (volume.getSnapshots().getUsers() >= MAX_USERS) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "the snapshots of volume "
              + volume.getName()
              + " have "
              + MAX_USERS
              + " mounts and unfinished clones, which is the limit");
    }
  }

  private static void keepOrDrop(EntryContext context, VolumeSnapshot snapshot) {
    if (!snapshot.getName().isEmpty() || snapshot.getUsers() > 0) {
      SnapshotTable.put(context.rows(), snapshot);
      return;
    }
    long id = snapshot.getVolumeId();
    SnapshotTable.delete(context.rows(), snapshot);
    change(
        context,
        id,
        state -> setNewest(state, SnapshotTable.newest(context.rows(), id, state.getGeneration())));
    if (!SpaceIndex.isComplete(context.rows())) {
      VolumeGarbageCollector.savedRows(context, id);
      return;
    }
    VolumeSnapshot next = SnapshotTable.after(context.rows(), id, snapshot.getGeneration());
    long end =
        next == null
            ? volume(context.rows(), id).getSnapshots().getGeneration() + 1
            : next.getGeneration();
    VolumeGarbageCollector.generations(context, id, snapshot.getGeneration(), end);
  }

  private static SnapshotState.Builder setNewest(
      SnapshotState.Builder state, VolumeSnapshot newest) {
    return state
        .setNewestGeneration(newest.getGeneration())
        .setNewestNextInode(newest.getNextInode());
  }
}
