package dev.trivet.mount.shared;

import dev.trivet.files.internal.locks.FileLocks;
import dev.trivet.files.internal.locks.ProcessLock;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.LockRange;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The file locks of a {@link SharedMount}, for programs that were built against release 0.3.0. Each
 * method is that of {@link FileLocks}, which the mount itself uses. Thread-safe.
 */
@Deprecated
public final class SharedLocks {
  private final FileLocks locks;

  SharedLocks(FileLocks locks) {
    this.locks = locks;
  }

  public @Nullable HeldLock test(long inode, HeldLock wanted) {
    ProcessLock conflict = locks.test(inode, wanted.toProcessLock());
    return conflict == null ? null : HeldLock.of(conflict.save(inode));
  }

  public void setBacklogTest(BooleanSupplier isBacklogged) {
    locks.setBacklogTest(isBacklogged);
  }

  public boolean tryLock(long inode, HeldLock wanted) {
    return locks.tryLock(inode, wanted.toProcessLock());
  }

  public boolean tryLock(long inode, HeldLock wanted, BooleanSupplier isAbandoned) {
    return locks.tryLock(inode, wanted.toProcessLock(), isAbandoned);
  }

  public boolean tryLockAfterCloses(long inode, HeldLock wanted, BooleanSupplier isAbandoned)
      throws InterruptedException {
    return locks.tryLockAfterCloses(inode, wanted.toProcessLock(), isAbandoned);
  }

  public boolean lock(long inode, HeldLock wanted, BooleanSupplier isCancelled)
      throws InterruptedException {
    return locks.lock(inode, wanted.toProcessLock(), isCancelled);
  }

  public boolean lock(
      long inode, HeldLock wanted, BooleanSupplier isCancelled, BooleanSupplier isAbandoned)
      throws InterruptedException {
    return locks.lock(inode, wanted.toProcessLock(), isCancelled, isAbandoned);
  }

  public void unlock(long inode, long owner, LockRange range) {
    locks.unlock(inode, owner, range);
  }

  public void closed(long inode, long owner) {
    locks.closed(inode, owner);
  }

  public void closing(long inode, long handle) {
    locks.closing(inode, handle);
  }

  public void released(long inode, long handle) {
    locks.released(inode, handle);
  }

  public List<SavedLock> save() {
    return locks.save();
  }
}
