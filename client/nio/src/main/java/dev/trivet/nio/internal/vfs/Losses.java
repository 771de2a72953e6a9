package dev.trivet.nio.internal.vfs;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.SessionOutcome;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What ended sessions have lost, until the program has been told. Without it, a program could write
 * in one session, force in the next, and take the change for durable. As Linux does with a failed
 * write-back, it reports each loss once. Thread-safe.
 */
final class Losses {
  private static final Logger LOG = LoggerFactory.getLogger(Losses.class);

  /** Further files are reported only by the force of a directory. */
  private static final int MAX_FILES = 65_536;

  private final String volume;
  private final Set<Long> files = ConcurrentHashMap.newKeySet();
  private final Map<Handle, Thread> lockers = new ConcurrentHashMap<>();

  /** Whether the next force of any directory fails. */
  private final AtomicBoolean hasOthers = new AtomicBoolean();

  /** Whether no force of the root has reported the {@link #files} yet. */
  private final AtomicBoolean hasFiles = new AtomicBoolean();

  private final AtomicInteger sessions = new AtomicInteger();

  /** Of the session in which a thread has changed something since it last forced a directory. */
  @SuppressWarnings("ThreadLocalUsage") // Each volume has its own.
  private final ThreadLocal<AtomicBoolean> hasLostChanges = new ThreadLocal<>();

  Losses(String volume) {
    this.volume = volume;
  }

  /** Must precede the first call of the next session. */
  SessionOutcome add(Session ended, SessionOutcome outcome) {
    lockers.putAll(ended.lockers);
    if (outcome.hasLosses()) {
      boolean fits = files.size() + outcome.lostFiles().size() <= MAX_FILES;
      files.addAll(fits ? outcome.lostFiles() : Set.of());
      hasOthers.compareAndSet(false, outcome.hasOtherLosses() || !fits);
      hasFiles.set(true);
      ended.hasLostChanges.set(true);
      sessions.incrementAndGet();
      LOG.error(
          "the session of volume {} has ended before all changes were durable; {} files may have"
              + " lost writes",
          volume,
          outcome.lostFiles().size());
    }
    return outcome;
  }

  /** How many sessions have ended with changes that were not durable. */
  int sessions() {
    return sessions.get();
  }

  /** The current thread has changed something. */
  void changed(Session session) {
    AtomicBoolean earlier = hasLostChanges.get();
    if (earlier == null || !earlier.get()) {
      hasLostChanges.set(session.hasLostChanges);
    }
  }

  /**
   * The current thread has forced a directory. This fails for the first thread after a loss, and
   * for each thread that may have made a lost change.
   *
   * @param coversOpenFiles whether the force makes the writes of open files durable too
   */
  void directoryForced(boolean coversOpenFiles) {
    AtomicBoolean own = hasLostChanges.get();
    hasLostChanges.remove();
    boolean isFirst = hasOthers.getAndSet(false);
    boolean isFirstForFiles = coversOpenFiles && hasFiles.getAndSet(false) && !files.isEmpty();
    if (isFirst || isFirstForFiles || (own != null && own.get())) {
      throw lost("changes that were not yet durable may be lost");
    }
  }

  /** Fails if a file has lost writes. */
  void requireIntact(long inode) {
    if (files.remove(inode)) {
      throw lost("writes to this file may be lost");
    }
  }

  /** The program knows of a file's lost writes, or has discarded its content. */
  void forgetFile(long inode) {
    files.remove(inode);
  }

  /** Stops a thread that would go on in its critical section, unaware that its lock is gone. */
  void requireNoLostLock() {
    if (!lockers.isEmpty() && lockers.values().removeIf(Thread.currentThread()::equals)) {
      throw lost("a lock of this thread is lost");
    }
  }

  /** The program knows that a handle holds no locks. */
  void forgetLocks(Handle handle) {
    lockers.remove(handle);
  }

  /** Fails if the program has not been told of a lost change. */
  void requireAllReported() {
    if (hasOthers.get() || (hasFiles.get() && !files.isEmpty())) {
      throw lost("changes that were not yet durable may be lost");
    }
  }

  static TrivetException lost(String consequence) {
    return ErrorCode.SESSION_EXPIRED.exception("the session has ended, and " + consequence);
  }
}
