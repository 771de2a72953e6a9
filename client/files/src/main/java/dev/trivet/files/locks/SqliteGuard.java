package dev.trivet.files.locks;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.proto.sharing.LockRange;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an SQLite database in WAL mode on one mount at a time. Its connections coordinate through a
 * mapped {@code -shm} file, which is not coherent across mounts, so two would lose commits.
 *
 * <p>Each connection holds a shared lock on one byte of that file. Towards other mounts, that lock
 * is made exclusive. It is recognized by its offset, and by its owner's lock on the database file.
 * Thread-safe.
 *
 * <p>Source: SQLite's documents "WAL-mode File Format" and "Database File Format".
 */
final class SqliteGuard {
  private static final Logger LOG = LoggerFactory.getLogger(SqliteGuard.class);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private static final long FIRST_WAL_LOCK = 120;
  private static final long CONNECTION_LOCK = 128;
  private static final long FIRST_DATABASE_LOCK = 1L << 30;
  private static final long LAST_DATABASE_LOCK = FIRST_DATABASE_LOCK + 511;

  /** What the cluster stores in addition to a connection's lock. */
  static final LockRange EXCLUSIVE =
      LockRange.newBuilder()
          .setStart(CONNECTION_LOCK)
          .setEnd(CONNECTION_LOCK)
          .setIsExclusive(true)
          .build();

  private final Collection<List<ProcessLock>> held;
  private volatile long nextLogNanos = System.nanoTime();

  /**
   * @param held a live view of the mount's locks
   */
  SqliteGuard(Collection<List<ProcessLock>> held) {
    this.held = held;
  }

  /**
   * Whether one of a file's locks stands for a connection. It may have merged with those before.
   */
  boolean hasConnection(List<ProcessLock> locks) {
    return locks.stream()
        .anyMatch(lock ->
            lock.range().getEnd() == CONNECTION_LOCK
                && lock.range().getStart() >= FIRST_WAL_LOCK
                && locksDatabase(lock.owner()));
  }

  static boolean isOfDatabase(ProcessLock lock) {
    return lock.range().getStart() >= FIRST_DATABASE_LOCK
        && lock.range().getEnd() <= LAST_DATABASE_LOCK;
  }

  private boolean locksDatabase(long owner) {
    return held.stream()
        .flatMap(List::stream)
        .anyMatch(lock -> lock.owner() == owner && lock.range().getEnd() == LAST_DATABASE_LOCK);
  }

  /** Another mount's lock conflicts with one that a process has tested, as SQLite does first. */
  void conflicted(long inode, ProcessLock wanted) {
    if (System.nanoTime() - nextLogNanos >= 0 && hasConnection(List.of(wanted))) {
      nextLogNanos = System.nanoTime() + LOG_INTERVAL.toNanos();
      LOG.warn(
          getMarker("SqliteGuard.second-mount"),
          "process {} cannot use an SQLite database in WAL mode while another mount has it open"
              + " (-shm file: inode {}); use it from one server, or with journal_mode=DELETE",
          wanted.pid(),
          inode);
    }
  }
}
