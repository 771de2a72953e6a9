package dev.trivet.state.volumes.sharing;

import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountOrBuilder;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.proto.sharing.VolumeMountsOrBuilder;
import dev.trivet.state.entry.EntryContext;
import java.util.List;

/**
 * Decides where the locks of a volume are kept, while a command is applied: in the leader's memory
 * if every mount can report them, and otherwise in the {@link LockTable}. Changes take effect with
 * {@link MountTable#save}.
 *
 * <p>The log does not know the locks in memory. So when they move to the table, no new lock is
 * granted until every mount has stored those that it holds.
 */
public final class LockEpochs {
  private final EntryContext context;
  private final long volume;
  private final MountTable mounts;
  private final VolumeMounts.Builder row;

  LockEpochs(EntryContext context, long volume, MountTable mounts) {
    this.context = context;
    this.volume = volume;
    this.mounts = mounts;
    this.row = mounts.row();
  }

  /** The epoch of a volume, as of an entry of this term. */
  public static LockEpoch of(VolumeMountsOrBuilder mounts, long term) {
    return LockEpoch.newBuilder()
        .setIndex(mounts.getLockEpoch())
        .setTerm(mounts.getLocksInMemory() ? term : 0)
        .build();
  }

  /** A mount was added. It holds no locks. */
  public void joined(long sessionId, boolean canReportLocks) {
    renewed(sessionId, canReportLocks);
    mounts.mount(sessionId).clearMustStoreLocks();
  }

  /** Records what a mount's renewal says about its process. */
  public void renewed(long sessionId, boolean canReportLocks) {
    mounts.mount(sessionId).setCanReportLocks(canReportLocks);
    choose();
    dropStaleLocks(sessionId);
  }

  /** Starts a new epoch if the mounts need one. */
  void choose() {
    boolean isInMemory =
        row.getMountsCount() > 0
            && row.getMountsOrBuilderList().stream().allMatch(MountOrBuilder::getCanReportLocks);
    if (isInMemory == row.getLocksInMemory()) {
      return;
    }
    // Several commands of one entry may each start an epoch.
    row.setLockEpoch(Math.max(context.position().index(), row.getLockEpoch() + 1))
        .setLocksInMemory(isInMemory)
        .clearLockWaiters();
    for (Mount.Builder mount : row.getMountsBuilderList()) {
      mount.setMustStoreLocks(!isInMemory).setHasStaleLocks(mount.getLockedFiles() > 0);
    }
  }

  /** Each mount's own commands do this, which bounds the work of one. */
  public void dropStaleLocks(long sessionId) {
    Mount.Builder mount = mounts.mount(sessionId);
    if (mount.getHasStaleLocks()) {
      LockTable.dropAll(context, volume, sessionId);
      mount.clearLockedFiles().clearHasStaleLocks();
    }
  }

  /** Whether an update's request about stored locks is meant for another epoch. */
  public boolean isStale(MountUpdate update) {
    return mounts.mount(update.getSessionId()).getCanReportLocks()
        && (row.getLocksInMemory() || update.getLockEpoch() != row.getLockEpoch());
  }

  /** A mount has stored all its locks. */
  public void stored(long sessionId) {
    dropStaleLocks(sessionId);
    mounts.mount(sessionId).clearMustStoreLocks();
  }

  /**
   * The locks of an update. An older process that resumes a mount stores those that it holds with
   * ordinary updates, and ignores a conflict.
   */
  public LockUpdate locksOf(MountUpdate update) {
    Mount.Builder own = mounts.mount(update.getSessionId());
    return own.getMustStoreLocks() && !own.getCanReportLocks()
        ? update.getLocks().toBuilder().setIsHeld(true).build()
        : update.getLocks();
  }

  /** The other mounts whose locks must be stored before an update of locks can be decided. */
  public List<Long> awaitedBy(MountUpdate update) {
    Mount.Builder own = mounts.mount(update.getSessionId());
    LockUpdate locks = locksOf(update);
    if (locks.getIsHeld() || locks.getRangesCount() == 0 || isStale(update)) {
      return List.of();
    }
    return row.getMountsOrBuilderList().stream()
        .filter(mount -> mount.getMustStoreLocks() && mount.getSessionId() != own.getSessionId())
        .map(MountOrBuilder::getSessionId)
        .toList();
  }
}
