package dev.trivet.state.volumes;

import com.google.common.math.LongMath;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotPeriod;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.index.SavedMetadata;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.function.Predicate;

/**
 * Limits what the snapshots of a volume with a quota hold, from feature level 11 on.
 *
 * <p>No write is ever rejected for this. A new snapshot can come to hold all that the volume has
 * when it is taken, and nothing else, so it needs that much room below the limit.
 */
public final class SnapshotLimits {
  /** In quotas. */
  private static final int DEFAULT_LIMIT = 3;

  /** How many snapshots of an exempt kind may exist when there is no room. */
  private static final int MAX_EXEMPT = 2;

  private SnapshotLimits() {}

  /** The limit in quotas; 0 for none. */
  public static long factorOf(VolumeRecord volume) {
    return volume.hasSnapshotLimit()
        ? Integer.toUnsignedLong(volume.getSnapshotLimit())
        : DEFAULT_LIMIT;
  }

  /** {@code Long.MAX_VALUE} for none. */
  public static long limitBytes(VolumeRecord volume) {
    return volume.getQuotaBytes() <= 0 || factorOf(volume) == 0
        ? Long.MAX_VALUE
        : LongMath.saturatedMultiply(volume.getQuotaBytes(), factorOf(volume));
  }

  /** Throws QUOTA_EXCEEDED unless there is room for another snapshot. */
  static void requireRoom(Rows rows, VolumeRecord volume) {
    if (!hasRoom(rows, volume)) {
      throw ErrorCode.QUOTA_EXCEEDED.exception(
          "the snapshots of volume "
              + volume.getName()
              + " hold "
              + heldBytes(rows, volume)
              + " bytes, and another could take them over their limit of "
              + limitBytes(volume)
              + ": delete some and wait a moment, or run 'trivet volume update "
              + volume.getName()
              + " --snapshot-limit N'");
    }
  }

  /**
   * The same for a snapshot that serves to rescue data, as for an export or a rollback. A few of
   * its kind need no room.
   */
  static void requireRoom(Rows rows, VolumeRecord volume, Predicate<String> isNameOfKind) {
    if (!hasRoom(rows, volume)
        && SnapshotTable.all(rows, volume.getId()).stream()
                .filter(each -> isNameOfKind.test(each.getName()))
                .count()
            >= MAX_EXEMPT) {
      requireRoom(rows, volume);
    }
  }

  /** Whether a schedule that has just taken a snapshot may have to drop older ones. */
  static boolean isExceededBySchedule(Rows rows, long volumeId) {
    VolumeRecord volume = Snapshots.volume(rows, volumeId);
    return volume.getSnapshots().getIsScheduleLimited() && !hasRoom(rows, volume);
  }

  /**
   * Drops the schedule's oldest snapshot if that is needed, but none of its latest run. Space is
   * freed in the background, so the caller must call again later while this returns true.
   */
  static boolean dropEarly(EntryContext context, long volumeId) {
    if (!isExceededBySchedule(context.rows(), volumeId)) {
      return false;
    }
    if (VolumeGarbageCollector.isPruning(context.rows(), volumeId)) {
      return true;
    }
    List<VolumeSnapshot> own =
        SnapshotTable.named(context.rows(), volumeId).stream()
            .filter(each -> each.getPeriod() != SnapshotPeriod.SNAPSHOT_PERIOD_MANUAL)
            .toList();
    if (own.isEmpty() || own.getFirst().getCreatedMillis() == own.getLast().getCreatedMillis()) {
      return false;
    }
    Snapshots.delete(context, own.getFirst());
    Snapshots.change(context, volumeId, state -> state.setDroppedEarlyMillis(context.timeMillis()));
    return true;
  }

  private static boolean hasRoom(Rows rows, VolumeRecord volume) {
    long limit = limitBytes(volume);
    return limit == Long.MAX_VALUE
        || FeatureLevel.in(rows) < FeatureLevel.VERSION_0_8
        || heldBytes(rows, volume)
            <= limit - FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
  }

  private static long heldBytes(Rows rows, VolumeRecord volume) {
    return SpaceTotals.of(rows, volume.getId()).snapshotBytes()
        + SavedMetadata.bytesOf(rows, volume.getId());
  }
}
