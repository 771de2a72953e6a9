package dev.trivet.mount.requests;

import com.google.common.util.concurrent.Striped;
import dev.trivet.files.callers.Caller;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.MappableFiles;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps mapped pages from undoing a punched or zeroed range.
 *
 * <p>The kernel clears its own copy of the range only after the response. Until then, a store
 * anywhere in one of the range's pages writes the old bytes back. So those pages are dropped before
 * the response, and the range is cleared in all that arrive meanwhile. Thread-safe.
 */
final class ClearedRanges {
  private static final int STRIPES = 16;

  private record Range(long offset, long end) {}

  private final MappableFiles mappable;

  /** Orders the write-backs of a file's pages with the change of its range. */
  private final Striped<ReadWriteLock> locks = Striped.readWriteLock(STRIPES);

  /** By inode. The kernel sends one such request at a time for each. */
  private final Map<Long, Range> ranges = new ConcurrentHashMap<>();

  private volatile @Nullable KernelChannel kernel;

  ClearedRanges(MappableFiles mappable) {
    this.mappable = mappable;
  }

  void connect(KernelChannel kernel) {
    this.kernel = kernel;
  }

  /** Runs a change that turns a range into zeros. */
  void clear(long inode, long offset, long length, Runnable change) {
    KernelChannel connected = kernel;
    if (connected == null || !mappable.contains(inode)) {
      change.run();
      return;
    }
    Range range = new Range(offset, offset + length);
    Lock lock = locks.get(inode).writeLock();
    lock.lock();
    try {
      change.run();
      ranges.put(inode, range);
    } finally {
      lock.unlock();
    }
    try {
      // The drop waits for write-backs, so this thread must not count as busy.
      var _ =
          Caller.await(() -> {
            connected.dropPages(inode, offset, length);
            return true;
          });
    } finally {
      ranges.remove(inode, range);
    }
  }

  /**
   * Accepts mapped pages, without the old bytes of a range that is being cleared.
   *
   * @param pages are changed in place
   */
  int writeBack(long inode, long offset, ByteBuffer pages, IntSupplier accept) {
    Lock lock = locks.get(inode).readLock();
    lock.lock();
    try {
      Range range = ranges.get(inode);
      if (range != null) {
        int end = Math.clamp(range.end() - offset, 0, pages.limit());
        for (int at = Math.clamp(range.offset() - offset, 0, end); at < end; at++) {
          pages.put(at, (byte) 0);
        }
      }
      return accept.getAsInt();
    } finally {
      lock.unlock();
    }
  }
}
