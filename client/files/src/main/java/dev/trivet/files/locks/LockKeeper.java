package dev.trivet.files.locks;

import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.util.List;

/**
 * The place where the cluster keeps locks in one kind of epoch. Methods block, and fence the mount
 * if they fail. Thread-safe.
 */
interface LockKeeper {
  /** The result has {@code is_stale} if the update must be repeated, perhaps in another epoch. */
  MountUpdateResult update(LockEpoch epoch, LockUpdate update);

  /** Names all locks that the mount holds. Returns false if that must be repeated. */
  boolean report(LockEpoch epoch, List<LockUpdate> files);

  /** Gives up the mount's place among the waiters for a file. */
  void endWait(LockEpoch epoch, long inode);
}
