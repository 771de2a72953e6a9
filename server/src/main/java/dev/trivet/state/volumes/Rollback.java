package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotState;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.store.Table;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Returns a volume to a snapshot in place, in steps of the {@link VolumeGarbageCollector}. It
 * deletes the files that are newer, then restores the rows that have changed. These are ordinary
 * writes, so later snapshots keep their content. The volume cannot be mounted meanwhile.
 */
final class Rollback {
  private Rollback() {}

  static void start(EntryContext context, VolumeSnapshot target) {
    var _ = Snapshots.acquire(context, target);
    Snapshots.change(
        context,
        target.getVolumeId(),
        state -> state.setRollbackGeneration(target.getGeneration()));
    VolumeGarbageCollector.rollback(context, target.getVolumeId());
  }

  static void requireNone(VolumeRecord volume) {
    if (volume.getSnapshots().getRollbackGeneration() != 0) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "volume " + volume.getName() + " is being rolled back: try again shortly");
    }
  }

  /** Returns where to continue; null at the end. */
  static byte @Nullable [] step(
      EntryContext context, VolumeRecord volume, byte[] position, StepBudget budget) {
    long id = volume.getId();
    VolumeSnapshot target =
        SnapshotTable.require(context.rows(), id, volume.getSnapshots().getRollbackGeneration());
    if (Arrays.equals(position, VolumeGarbageCollector.FROM_THE_START)) {
      return deleteNewerFiles(context, volume, target, budget) ? VolumeRows.number(id) : position;
    }
    VolumeWriter writer = new VolumeWriter(context, volume);
    byte[] next =
        writer
            .rows()
            .restore(
                target,
                position,
                budget,
                row -> {
                  InodeRecord inode = VolumeRows.parse(Table.INODE, row, InodeRecord.parser());
                  if (!writer.removeIfUnlinked(inode)) {
                    DeferredWork.inherit(context, id, inode);
                  }
                });
    writer.finish();
    if (next == null) {
      Snapshots.change(context, id, SnapshotState.Builder::clearRollbackGeneration);
      Snapshots.requestSurvey(context, id);
      Snapshots.release(context, id, target.getGeneration());
    }
    return next;
  }

  private static boolean deleteNewerFiles(
      EntryContext context, VolumeRecord volume, VolumeSnapshot target, StepBudget budget) {
    if (!new VolumeWriter(context, volume).rows().deleteNewerThan(target, budget)) {
      return false;
    }
    var _ =
        VolumeCommands.write(
            context,
            volume.toBuilder()
                .setUsedBytes(target.getUsedBytes())
                .setInodeCount(target.getInodeCount())
                .build());
    return true;
  }
}
