package dev.trivet.files.locks;

import dev.trivet.files.feed.MountUpdater;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.util.List;

/** Locks that the cluster stores with a command each, as a mount of an older version needs. */
record StoredLocks(MountUpdater updates) implements LockKeeper {
  @Override
  public MountUpdateResult update(LockEpoch epoch, LockUpdate update) {
    // Before its first epoch, the cluster may be too old for the field.
    LockUpdate known = epoch.getIndex() == 0 ? update.toBuilder().clearIsHeld().build() : update;
    return updates.request(MountUpdate.newBuilder().setLocks(known).setLockEpoch(epoch.getIndex()));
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
