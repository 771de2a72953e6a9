package dev.trivet.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Workers;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A lease on a repository: shared by backups and readers, exclusive for a prune. Without it, a
 * prune would delete the files of a backup that has no summary yet, or that is being restored.
 *
 * <p>A command writes its lock file and then lists the others, so of two that conflict at least one
 * sees the other. A backup then keeps its file and waits, while a prune withdraws its own. Files
 * are rewritten regularly and expire by the storage's clock. A holder that could not rewrite its
 * file for half that time has lost the lock for good. Thread-safe.
 */
public final class RepositoryLock implements AutoCloseable {
  static final Duration EXPIRY = Duration.ofMinutes(5);

  private static final Duration RENEWAL = Duration.ofSeconds(20);
  private static final String DIRECTORY = "locks";
  private static final String SHARED = DIRECTORY + "/shared-";
  private static final String EXCLUSIVE = DIRECTORY + "/exclusive-";
  private static final Pattern NAME = Pattern.compile("locks/(shared|exclusive)-[0-9a-f]{16}");

  private enum Kind {
    BACKUP,
    READER,
    PRUNE
  }

  private final Storage storage;
  private final Kind kind;
  private final String name;
  private final byte[] owner = LockOwner.ofThisProcess().getBytes(UTF_8);

  /** Both clocks count: one may be set back, and the other stops while the machine sleeps. */
  private volatile long renewedNanos = System.nanoTime();

  private volatile long renewedMillis = System.currentTimeMillis();
  private volatile boolean isLost;
  private @Nullable ScheduledExecutorService renewals;

  private RepositoryLock(Storage storage, Kind kind) {
    this.storage = storage;
    this.kind = kind;
    this.name =
        (kind == Kind.PRUNE ? EXCLUSIVE : SHARED)
            + HexFormat.of().toHexDigits(new SecureRandom().nextLong());
  }

  static RepositoryLock shared(Storage storage, Duration wait, Progress progress) {
    return acquire(storage, Kind.BACKUP, wait, progress);
  }

  static RepositoryLock forReading(Storage storage, Duration wait, Progress progress) {
    return acquire(storage, Kind.READER, wait, progress);
  }

  static RepositoryLock exclusive(Storage storage, Duration wait, Progress progress) {
    return acquire(storage, Kind.PRUNE, wait, progress);
  }

  private static RepositoryLock acquire(
      Storage storage, Kind kind, Duration wait, Progress progress) {
    long began = System.nanoTime();
    RepositoryLock lock = new RepositoryLock(storage, kind);
    for (int attempt = 0; ; attempt++) {
      String other = lock.tryAcquire();
      if (other == null) {
        lock.renewals = Workers.every(RENEWAL, "repository-lock", lock::renew);
        return lock;
      }
      boolean isOver = Duration.ofNanos(System.nanoTime() - began).compareTo(wait) >= 0;
      if (isOver || kind == Kind.PRUNE) {
        storage.delete(lock.name);
      }
      String holder =
          (other.startsWith(SHARED) ? "a backup or restore" : "a prune") + " (" + other + ")";
      if (isOver) {
        throw ErrorCode.REPOSITORY_LOCKED.exception("the repository is locked by " + holder);
      }
      if (attempt == 0) {
        progress.note("waiting for " + holder);
      }
      long pauseMillis = 200L * Math.min(attempt + 1, 25);
      Workers.sleep(
          Duration.ofMillis(ThreadLocalRandom.current().nextLong(pauseMillis, 2 * pauseMillis)));
    }
  }

  /** Returns the name of a conflicting lock, or null if there is none. */
  private @Nullable String tryAcquire() {
    renewedNanos = System.nanoTime();
    renewedMillis = System.currentTimeMillis();
    write();
    Map<String, Long> modified = new TreeMap<>();
    Consumer<Storage.Entry> visitor = entry -> modified.put(entry.name(), entry.modifiedMillis());
    storage.list(DIRECTORY, visitor);
    if (!modified.containsKey(name)) {
      // If listings lag, the lock that appears last still sees the other.
      storage.sync(name);
      modified.clear();
      storage.list(DIRECTORY, visitor);
    }
    Long now = modified.remove(name);
    if (now == null) {
      throw ErrorCode.REPOSITORY_UNUSABLE.exception(
          storage.location()
              + " does not list a file that was just written, so it cannot be locked");
    }
    for (Map.Entry<String, Long> other : modified.entrySet()) {
      String otherName = other.getKey();
      if (!NAME.matcher(otherName).matches()) {
        continue;
      }
      byte[] holder = ownerOf(otherName);
      if (holder == null) {
        continue; // It was released, and a prune that tries again will see this lock.
      }
      // A file from the future was written before the storage's clock was set back.
      if (Math.abs(now - other.getValue()) > EXPIRY.toMillis()
          || LockOwner.hasExited(new String(holder, UTF_8))) {
        storage.delete(otherName);
      } else if (name.startsWith(EXCLUSIVE) || otherName.startsWith(EXCLUSIVE)) {
        return otherName;
      }
    }
    return null;
  }

  /** Null if the lock is gone. That of another user, such as root's restore, names no owner. */
  private byte @Nullable [] ownerOf(String other) {
    try {
      return storage.get(other);
    } catch (TrivetException _) {
      return new byte[0];
    }
  }

  /**
   * A prune and a reader must work on a full disk, where an empty file usually still fits. That
   * locks as well, but names no owner, so it stays until it expires if its process is killed.
   */
  private void write() {
    try {
      storage.put(name, owner);
    } catch (TrivetException e) {
      if (kind == Kind.BACKUP) {
        throw e;
      }
      storage.put(name, new byte[0]);
    }
  }

  private synchronized void renew() {
    long nanos = System.nanoTime();
    long millis = System.currentTimeMillis();
    try {
      requireStored();
      write();
      requireHeld();
      renewedNanos = nanos;
      renewedMillis = millis;
    } catch (TrivetException _) {
      // The next renewal tries again, and requireHeld reports a failure that lasts.
    }
  }

  /** Throws REPOSITORY_LOCKED if others may consider the lock expired. Does no I/O. */
  public void requireHeld() {
    Duration limit = EXPIRY.dividedBy(2);
    if (System.nanoTime() - renewedNanos > limit.toNanos()
        || System.currentTimeMillis() - renewedMillis > limit.toMillis()) {
      isLost = true;
    }
    if (isLost) {
      throw ErrorCode.REPOSITORY_LOCKED.exception(
          "this command lost its lock on the repository, because it was paused or disconnected");
    }
  }

  /** Like {@link #requireHeld}, and also checks that the lock's file was not removed. */
  void requireStored() {
    if (storage.get(name) == null) {
      isLost = true;
    }
    requireHeld();
  }

  @Override
  public synchronized void close() {
    isLost = true;
    if (renewals != null) {
      renewals.shutdown();
    }
    try {
      storage.delete(name);
    } catch (TrivetException _) {
      // The file expires by itself, and the command's own result matters more.
    }
  }
}
