package dev.trivet.nio.internal;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;

/** The locks that one file system's channels hold or wait for. None overlap. Thread-safe. */
final class LockTable {
  @GuardedBy("this") private final SetMultimap<Long, FileLock> byInode = HashMultimap.create();

  synchronized void add(long inode, FileLock lock) {
    if (byInode.get(inode).stream().anyMatch(held -> held.overlaps(lock.position(), lock.size()))) {
      throw new OverlappingFileLockException();
    }
    byInode.put(inode, lock);
  }

  synchronized void remove(long inode, FileLock lock) {
    byInode.remove(inode, lock);
  }

  synchronized void removeAll(long inode, FileChannel channel) {
    byInode.get(inode).removeIf(lock -> channel.equals(lock.channel()));
  }
}
