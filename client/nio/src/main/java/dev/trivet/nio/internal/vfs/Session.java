package dev.trivet.nio.internal.vfs;

import com.google.common.base.Suppliers;
import com.google.common.util.concurrent.Striped;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.SessionOutcome;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One session on a volume, with all that ends with it: the core, the caches and the running calls.
 *
 * <p>As in a FUSE mount, a result or an error is returned only while the session is certainly live.
 * That is checked last, because either may be stale once the session has ended. Thread-safe.
 */
final class Session {
  private static final Duration IN_USE_RETRY = Duration.ofMillis(500);

  /** The session has ended, and the call has changed nothing. */
  static final class Ended extends IOException {
    private static final long serialVersionUID = 1;
  }

  final MountedSession core;
  final BlockCache blocks;
  final Watches watches;

  /** The handles that hold locks, each with the thread that took its last one. */
  final Map<Handle, Thread> lockers = new ConcurrentHashMap<>();

  /** Set by {@link Losses}. Threads keep it after the session is gone. */
  final AtomicBoolean hasLostChanges = new AtomicBoolean();

  private final Calls calls = new Calls();
  private final Duration timeout;
  private final Supplier<SessionOutcome> outcome;

  /** So many stripes that unrelated inodes do not share one. Only those in use take memory. */
  private final Striped<Lock> inodeLocks = Striped.lazyWeakLock(1 << 30);

  private Session(
      MountedSession core, BlockCache blocks, Watches watches, Duration timeout, Losses losses) {
    this.core = core;
    this.blocks = blocks;
    this.watches = watches;
    this.timeout = timeout;
    this.outcome = Suppliers.memoize(() -> losses.add(this, core.outcome()));
  }

  /** Waits for the cluster up to the timeout, and for another mount as the settings say. */
  static Session open(
      TrivetClient client, String name, VolumeSettings settings, Watches watches, Losses losses)
      throws IOException {
    BlockCache blocks = new BlockCache();
    Long inUseNanos = null;
    while (true) {
      try {
        MountedSession core = attach(client, name, settings, blocks, watches);
        return new Session(core, blocks, watches, settings.timeout(), losses);
      } catch (TrivetException e) {
        inUseNanos = inUseNanos == null ? System.nanoTime() : inUseNanos;
        Duration left = settings.inUseWait().minusNanos(System.nanoTime() - inUseNanos);
        if (e.code() != ErrorCode.VOLUME_IN_USE || !left.isPositive()) {
          throw e;
        }
        pause(left.compareTo(IN_USE_RETRY) < 0 ? left : IN_USE_RETRY);
      }
    }
  }

  private static MountedSession attach(
      TrivetClient client, String name, VolumeSettings settings, BlockCache blocks, Watches watches)
      throws IOException {
    AtomicReference<@Nullable TrivetException> last = new AtomicReference<>();
    Calls.Task<MountedSession> task =
        isAbandoned ->
            MountedSession.start(
                MountedSession.attach(
                    client,
                    name,
                    settings.holder(),
                    failure -> {
                      last.set(failure);
                      return !isAbandoned.getAsBoolean();
                    }),
                blocks,
                watches);
    try {
      return new Calls().run(Calls.Kind.QUERY, settings.timeout(), task, MountedSession::close);
    } catch (TrivetException e) {
      TrivetException reason = last.get();
      throw e.code() == ErrorCode.DEADLINE_EXCEEDED && reason != null
          ? e.code().exception(e.getMessage() + ": " + reason.getMessage(), reason)
          : e;
    }
  }

  static void pause(Duration time) throws InterruptedIOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the volume");
    }
  }

  boolean isOver() {
    return core.session().isOver();
  }

  boolean isCertain() {
    return core.session().isCertain();
  }

  /** Only once the session is over. The first call records the losses. */
  SessionOutcome outcome() {
    return outcome.get();
  }

  /**
   * As {@link Calls#run}, within the session.
   *
   * @throws Ended if the session has ended, unless a change had begun
   */
  <T extends @Nullable Object> T call(
      Calls.Kind kind, long began, Calls.Task<T> task, Consumer<T> undo) throws IOException {
    return calls.run(kind, began, timeout, isAbandoned -> run(kind, task, undo, isAbandoned), undo);
  }

  private <T extends @Nullable Object> T run(
      Calls.Kind kind, Calls.Task<T> task, Consumer<T> undo, BooleanSupplier isAbandoned)
      throws IOException, InterruptedException {
    if (kind != Calls.Kind.RELEASE) {
      requireCertain(isAbandoned, /* isRepeatable= */ true);
    }
    boolean isRepeatable = kind != Calls.Kind.CHANGE;
    T result;
    try {
      result = task.run(isAbandoned);
    } catch (IOException | TrivetException | ErrnoException e) {
      requireCertain(isAbandoned, isRepeatable);
      throw e;
    }
    try {
      if (kind != Calls.Kind.QUERY && JvmExit.hasBegun()) {
        core.commitAll();
      }
      requireCertain(isAbandoned, isRepeatable);
    } catch (Ended | TrivetException | ErrnoException e) {
      undo.accept(result);
      throw e;
    }
    return result;
  }

  private void requireCertain(BooleanSupplier isAbandoned, boolean isRepeatable) throws Ended {
    if (core.session().awaitCertain(isAbandoned) && !isAbandoned.getAsBoolean()) {
      return;
    }
    if (!isOver()) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("failed to renew the session");
    }
    if (isRepeatable) {
      throw new Ended();
    }
    throw ErrorCode.SESSION_EXPIRED.exception(
        "the session has ended during the call, which may have taken effect");
  }

  <T extends @Nullable Object> T use(Volume.Action<T> action) throws IOException {
    FileSystem files = core.enter();
    try {
      return action.run(this, files);
    } finally {
      core.leave();
    }
  }

  /** Runs an action as the only change of some inodes. Such actions must not be nested. */
  <T extends @Nullable Object> T exclusively(List<Long> inodes, Supplier<T> action) {
    List<Lock> taken = new ArrayList<>(inodes.size());
    try {
      for (Lock lock : inodeLocks.bulkGet(inodes)) {
        // Its holder may be waiting for another mount.
        taken.add(lock.tryLock() ? lock : Caller.await(() -> take(lock)));
      }
      return action.get();
    } finally {
      taken.forEach(Lock::unlock);
    }
  }

  private static Lock take(Lock lock) throws InterruptedException {
    lock.lockInterruptibly();
    return lock;
  }

  /** Changes an inode's content or attributes, and reports that. */
  <T extends @Nullable Object> T modify(long inode, Supplier<T> action) {
    T result;
    try {
      result = exclusively(List.of(inode), action);
    } finally {
      blocks.invalidate(inode);
    }
    watches.modified(inode);
    return result;
  }

  /**
   * Commits all that was written, or records it as lost if the session ends. Ignores interrupts.
   */
  void sync(Duration limit) throws IOException {
    try {
      if (!isOver()) {
        calls.run(Calls.Kind.LAST_COMMIT, limit, isAbandoned -> core.syncAll(), result -> {});
      }
    } catch (TrivetException | ErrnoException e) {
      if (!isOver()) {
        throw e;
      }
    }
    if (isOver()) {
      outcome();
    }
  }

  /** Releases the volume, and discards what is not committed. */
  void close(long began) {
    try {
      Calls.Task<Boolean> close =
          isAbandoned -> {
            core.close();
            return true;
          };
      new Calls().run(Calls.Kind.RELEASE, began, timeout, close, result -> {});
    } catch (IOException | TrivetException e) {
      // Nothing is left to store, and the cluster lets the session lapse.
      core.session().fence();
    } finally {
      blocks.clear();
    }
  }
}
