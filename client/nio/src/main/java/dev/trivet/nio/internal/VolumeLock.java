package dev.trivet.nio.internal;

import dev.trivet.proto.sharing.LockRange;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileLock;
import java.nio.channels.FileLockInterruptionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** A lock of a byte range. It ends with its channel and with the session. Thread-safe. */
final class VolumeLock extends FileLock {
  private final VolumeChannel owner;
  private final AtomicBoolean isReleased = new AtomicBoolean();

  /** A size of 0 means the rest of the file. */
  VolumeLock(VolumeChannel owner, long position, long size, boolean isShared) {
    super(owner, position, size == 0 ? Long.MAX_VALUE - Math.max(0, position) : size, isShared);
    this.owner = owner;
  }

  /** Returns false if another mount holds a conflicting lock, and the caller does not wait. */
  boolean acquire(boolean waits) throws IOException {
    owner.fileSystem.locks.add(owner.handle.inode(), this);
    boolean isTaken = false;
    try {
      do {
        isTaken =
            waits
                ? owner.blocking(() -> owner.handle.lock(range(), true))
                : owner.handle.lock(range(), false);
      } while (waits && !isTaken);
      return isTaken;
    } catch (ClosedByInterruptException e) {
      IOException failure = new FileLockInterruptionException();
      failure.initCause(e);
      throw failure;
    } finally {
      if (!isTaken) {
        owner.fileSystem.locks.remove(owner.handle.inode(), this);
      }
    }
  }

  private LockRange range() {
    long end = position() + size();
    return LockRange.newBuilder()
        .setStart(position())
        .setEnd(end == Long.MAX_VALUE ? end : end - 1)
        .setIsExclusive(!isShared())
        .build();
  }

  @Override
  public boolean isValid() {
    return !isReleased.get() && owner.isOpen() && owner.handle.keepsLocks();
  }

  @Override
  public void release() throws IOException {
    owner.requireOpen();
    if (!isReleased.getAndSet(true)) {
      try {
        owner.handle.unlock(range());
      } finally {
        owner.fileSystem.locks.remove(owner.handle.inode(), this);
      }
    }
  }
}
