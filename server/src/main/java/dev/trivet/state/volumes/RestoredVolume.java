package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Refusal;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Table;

/**
 * Applies the rows of {@link SavedVolumes} under a new volume id. They are unreachable until the
 * volume's own row follows. On an exception the caller must roll back.
 */
public final class RestoredVolume {
  /** Holds the unlinked files that were open at the time of the backup, until they are swept. */
  static final long FORMER_SESSION = -1;

  private final EntryContext context;
  private final RestoredIds ids;
  private final long id;
  private final String name;

  public RestoredVolume(EntryContext context, RestoredIds ids, long sourceId, String name) {
    this.context = context;
    this.ids = ids;
    this.id = ids.volume(sourceId);
    this.name = name;
  }

  /** Throws unless a volume of this name could be created. */
  public static void requireFreeName(EntryContext context, String name) {
    Outcome unusable = VolumeCommands.rejectName(context, name);
    if (unusable != null) {
      Refusal rejection = unusable.getRefusal();
      throw ErrorCode.valueOf(rejection.getCode()).exception(rejection.getMessage());
    }
  }

  /** Applies one row; true if it made the volume visible. */
  public boolean apply(String tableName, SnapshotRow row) {
    Table table = BackupScope.VOLUME.table(tableName);
    if (table == Table.VOLUME) {
      publish(RestoredIds.parse(VolumeRecord.parser(), row.getValue()));
      return true;
    }
    if (table == Table.SWEEP
        && !VolumeGarbageCollector.isWellFormed(row.getKey(), row.getValue())) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a row of 'sweep' in the backup is malformed");
    }
    byte[] key = ByteString.copyFrom(VolumeRows.number(id)).concat(row.getKey()).toByteArray();
    ByteString value = row.getValue();
    if (CopyOnWriteRows.isSlice(table, key)) {
      value = slice(value);
    } else if (table == Table.VOLUME_SNAPSHOT) {
      value =
          RestoredIds.parse(VolumeSnapshot.parser(), value).toBuilder()
              .setVolumeId(id)
              .build()
              .toByteString();
    }
    context.rows().put(table, key, value.toByteArray());
    return false;
  }

  private ByteString slice(ByteString value) {
    Slice slice = RestoredIds.parse(Slice.parser(), value);
    if (!slice.hasExtent()) {
      return value;
    }
    ExtentId extent = ids.extent(slice.getExtent().getExtentId());
    ExtentReferences.retainRestored(context, extent, id);
    return slice.toBuilder()
        .setExtent(slice.getExtent().toBuilder().setExtentId(extent.toByteString()))
        .build()
        .toByteString();
  }

  private void publish(VolumeRecord saved) {
    if (VolumeQueries.volume(context.rows(), name) != null) {
      throw ErrorCode.VOLUME_EXISTS.exception("volume " + name + " exists");
    }
    VolumeRecord volume = saved.toBuilder().setId(id).setName(name).clearSessionId().build();
    var _ = VolumeCommands.publish(context, volume);
    VolumeGarbageCollector.session(context, id, FORMER_SESSION);
    if (volume.hasSnapshots()) {
      // Rows that were saved only for a mounted snapshot or a clone.
      VolumeGarbageCollector.savedRows(context, id);
    }
    resumeSchedule(context, volume);
  }

  /** Starts the snapshot schedule of a stored volume from a backup, if it has one. */
  public static void resumeSchedule(EntryContext context, VolumeRecord volume) {
    if (volume.hasSnapshotSchedule()) {
      var _ = SnapshotSchedules.set(context, volume.getId(), volume.getSnapshotSchedule());
    }
  }

  /** Schedules the stepwise removal of a volume that was never published. */
  public static void discard(EntryContext context, long id) {
    VolumeGarbageCollector.volume(context, id);
  }
}
