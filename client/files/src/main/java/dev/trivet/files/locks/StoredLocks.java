package dev.trivet.files.locks;

import dev.trivet.files.feed.MountUpdater;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.util.List;

/**
 * Locks that the cluster stores with a command each. It does so while the volume has a session that
 * a mount of 0.4.0 or earlier opened before the upgrade.
 */
record StoredLocks(MountUpdater updates) implements LockKeeper {
  @Override
  public MountUpdateResult update(LockEpoch epoch, LockUpdate update) {
    return updates.request(
        MountUpdate.newBuilder().setLocks(update).setLockEpoch(epoch.getIndex()));
  }

  @Override
  public boolean report(LockEpoch epoch, List<LockUpdate> files) {
    for (LockUpdate file : files) {
      if (update(epoch, file).getIsStale()) {
        return false;
      }
    }
    return epoch.getIndex() == 0
        || !updates
            .request(MountUpdate.newBuilder().setLocksStored(true).setLockEpoch(epoch.getIndex()))
            .getIsStale();
  }

  @Override
  public void endWait(LockEpoch epoch, long inode) {
    updates.send(MountUpdate.newBuilder().setLockWaitEnded(inode));
  }
}
