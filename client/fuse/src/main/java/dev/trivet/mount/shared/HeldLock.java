package dev.trivet.mount.shared;

import dev.trivet.files.internal.locks.ProcessLock;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.LockRange;

/**
 * A lock of flock(2) or fcntl(2), as {@link SharedLocks} takes it.
 *
 * @param owner the kernel's identifier of the process, or of the open file for flock and OFD locks
 * @param handle through which it was taken; it ends with that at the latest
 * @param pid for F_GETLK; 0 if the holder is on another mount
 */
public record HeldLock(long owner, long handle, int pid, LockRange range) {
  public static HeldLock of(SavedLock saved) {
    return new HeldLock(saved.getOwner(), saved.getHandle(), saved.getPid(), saved.getRange());
  }

  public SavedLock save(long inode) {
    return toProcessLock().save(inode);
  }

  ProcessLock toProcessLock() {
    return new ProcessLock(owner, handle, pid, range);
  }
}
