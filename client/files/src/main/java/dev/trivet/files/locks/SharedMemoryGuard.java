package dev.trivet.files.locks;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.Errno;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.proto.sharing.LockRange;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a file that serves as shared memory on one mount at a time, whatever its name or format.
 *
 * <p>Processes that store into a mapping under a <em>shared</em> lock coordinate through that
 * memory, as those of LMDB do. Once such pages are written back, the file is guarded: towards other
 * mounts, all its locks are exclusive, until the last one ends.
 *
 * <p>The kernel may hold dirty pages for half a minute. But the first process initializes the
 * memory under an exclusive lock, which it then makes shared, so the pages are fetched at that
 * moment. Thread-safe; a file is added and removed under its lock in {@link FileLocks}.
 */
final class SharedMemoryGuard {
  private static final Logger LOG = LoggerFactory.getLogger(SharedMemoryGuard.class);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  /** Some of the locked files, as is the next set. */
  private final Set<Long> guarded = ConcurrentHashMap.newKeySet();

  private final Set<Long> downgrading = ConcurrentHashMap.newKeySet();
  private volatile long nextLogNanos = System.nanoTime();

  /**
   * Whether a request makes an exclusive lock of one byte, or of the whole file, shared. Other
   * ranges are left out because SQLite downgrades one after every transaction.
   */
  static boolean isDowngrade(List<ProcessLock> held, ProcessLock wanted) {
    LockRange range = wanted.range();
    return !range.getIsExclusive()
        && (range.getStart() == range.getEnd() || range.getEnd() == Long.MAX_VALUE)
        && held.stream()
            .anyMatch(lock ->
                lock.owner() == wanted.owner()
                    && lock.range().getIsExclusive()
                    && lock.overlaps(range));
  }

  /** Runs an action during which a write-back counts as if the file's locks were shared already. */
  void beforeDowngrade(long inode, Runnable fetchPages) {
    downgrading.add(inode);
    try {
      fetchPages.run();
    } finally {
      downgrading.remove(inode);
    }
  }

  /** Whether a write-back of mapped pages under these locks calls for a new guard. */
  boolean isNeeded(long inode, List<ProcessLock> held) {
    return !held.isEmpty()
        && !guarded.contains(inode)
        && (downgrading.contains(inode)
            || held.stream().noneMatch(lock -> lock.range().getIsExclusive()));
  }

  void add(long inode) {
    guarded.add(inode);
  }

  void remove(long inode) {
    guarded.remove(inode);
  }

  boolean contains(long inode) {
    return guarded.contains(inode);
  }

  /** A lock as the other mounts see it. */
  LockRange published(long inode, LockRange range) {
    return contains(inode)
        ? range.toBuilder().setIsExclusive(true).setGuardsMemory(true).build()
        : range;
  }

  /**
   * Another mount's lock has prevented one.
   *
   * @throws ErrnoException ENOLCK instead of a wait that only a guard causes: programs expect it to
   *     be short, and would hang without a message
   */
  void conflicted(long inode, ProcessLock wanted, ProcessLock holder, boolean waits) {
    if (!holder.range().getGuardsMemory()
        || holder.isClosing()
        || wanted.range().getIsExclusive()) {
      return;
    }
    if (System.nanoTime() - nextLogNanos >= 0) {
      nextLogNanos = System.nanoTime() + LOG_INTERVAL.toNanos();
      LOG.warn(
          getMarker("SharedMemoryGuard.second-mount"),
          "process {} cannot lock inode {} while another mount uses it as shared memory; run the"
              + " program on one server at a time",
          wanted.pid(),
          inode);
    }
    if (waits) {
      throw new ErrnoException(Errno.ENOLCK);
    }
  }
}
