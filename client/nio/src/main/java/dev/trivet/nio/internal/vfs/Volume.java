package dev.trivet.nio.internal.vfs;

import com.google.common.util.concurrent.Striped;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.internal.callers.Caller;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import java.io.IOException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.ReadOnlyFileSystemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A volume that this process has attached to. {@link Names}, {@link Inodes} and {@link Handle} make
 * their calls through it.
 *
 * <p>As in a FUSE mount, a result or an error is returned only while the session is certainly live.
 * That is checked last, because either may be stale once the session has ended. Thread-safe.
 */
public final class Volume {
  interface Action<T extends @Nullable Object> {
    T run(FileSystem files) throws IOException;
  }

  interface Change {
    void run(FileSystem files) throws IOException;
  }

  final Core core;
  final VolumeSettings settings;
  final BlockCache blocks;

  private final String name;
  private final Calls calls = new Calls();
  private final Watches watches;
  private final Striped<Lock> inodeLocks = Striped.lock(256);
  private volatile boolean isClosed;

  private Volume(
      String name, Core core, VolumeSettings settings, BlockCache blocks, Watches watches) {
    this.name = name;
    this.core = core;
    this.settings = settings;
    this.blocks = blocks;
    this.watches = watches;
  }

  /** Opens a session on a volume or a snapshot. */
  public static Volume open(TrivetClient client, String name, VolumeSettings settings)
      throws IOException {
    BlockCache blocks = new BlockCache();
    Watches watches = new Watches();
    try {
      Core core =
          new Calls()
              .run(
                  Calls.Kind.QUERY,
                  settings.timeout().plus(settings.inUseWait()),
                  isAbandoned ->
                      Core.start(Core.attach(client, name, settings, isAbandoned), blocks, watches),
                  Core::close);
      return new Volume(name, core, settings, blocks, watches);
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, name, null);
    }
  }

  public String name() {
    return name;
  }

  /** Equal for all sessions on the same shared volume. */
  public Object identity() {
    return core.identity();
  }

  public Watches watches() {
    return watches;
  }

  public boolean isReadOnly() {
    return core.session().isReadOnly();
  }

  /** Whether the session was closed or fenced. */
  public boolean isOver() {
    return core.session().isOver();
  }

  public FileSystem.Usage usage() throws IOException {
    return query(name, FileSystem::usage);
  }

  public void requireWritable() {
    if (isReadOnly()) {
      throw new ReadOnlyFileSystemException();
    }
  }

  <T extends @Nullable Object> T query(String path, Action<T> action) throws IOException {
    return call(Calls.Kind.QUERY, path, isAbandoned -> core.use(action), result -> {});
  }

  void change(String path, Change change) throws IOException {
    requireWritable();
    perform(Calls.Kind.CHANGE, path, change);
  }

  /** As the other, with two paths in the exception. */
  void change(String path, String other, Change change) throws IOException {
    try {
      change(path, change);
    } catch (FileSystemException e) {
      Throwable cause = e.getCause();
      throw cause == null || e instanceof DirectoryNotEmptyException
          ? e
          : Errnos.toException(cause, path, other);
    }
  }

  void perform(Calls.Kind kind, String path, Change change) throws IOException {
    Action<Boolean> action =
        files -> {
          change.run(files);
          return true;
        };
    call(kind, path, isAbandoned -> core.use(action), result -> {});
  }

  /** As {@link Calls#run}, within the session and with the JDK's exceptions. */
  <T extends @Nullable Object> T call(
      Calls.Kind kind, String path, Calls.Task<T> task, Consumer<T> undo) throws IOException {
    if (isClosed) {
      throw new ClosedFileSystemException();
    }
    try {
      T result =
          calls.run(
              kind,
              settings.timeout(),
              isAbandoned -> inSession(kind, task, undo, isAbandoned),
              undo);
      if (isClosed && kind == Calls.Kind.CHANGE) {
        // The last commit may have begun before this change.
        throw new ClosedFileSystemException();
      }
      return result;
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, path, null);
    }
  }

  private <T extends @Nullable Object> T inSession(
      Calls.Kind kind, Calls.Task<T> task, Consumer<T> undo, BooleanSupplier isAbandoned)
      throws IOException, InterruptedException {
    if (kind != Calls.Kind.RELEASE) {
      requireCertain(isAbandoned);
    }
    T result;
    try {
      result = task.run(isAbandoned);
    } catch (IOException | TrivetException | ErrnoException e) {
      requireCertain(isAbandoned);
      throw e;
    }
    try {
      requireCertain(isAbandoned);
    } catch (TrivetException e) {
      undo.accept(result);
      throw e;
    }
    return result;
  }

  private void requireCertain(BooleanSupplier isAbandoned) {
    if (!core.session().awaitCertain(isAbandoned) || isAbandoned.getAsBoolean()) {
      throw isOver()
          ? ErrorCode.SESSION_EXPIRED.exception(
              "the session has ended; close the file system and open it again")
          : ErrorCode.OUTCOME_UNKNOWN.exception("failed to renew the session");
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
   * Commits everything that was written, unless that takes longer than the limit. Ignores
   * interrupts.
   */
  public void sync(Duration limit) throws IOException {
    try {
      if (!isReadOnly()) {
        calls.run(Calls.Kind.LAST_COMMIT, limit, isAbandoned -> core.syncAll(), result -> {});
      }
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, name, null);
    }
  }

  /** Commits everything and releases the volume. The session ends even if this fails. */
  public void close() throws IOException {
    isClosed = true;
    try {
      sync(settings.timeout());
    } catch (IOException e) {
      boolean isRejected =
          e.getCause() instanceof TrivetException cause && !cause.code().isTransient();
      if (!isRejected) {
        // Releasing the volume would wait for the cluster again. The session lapses instead.
        core.session().fence();
      }
      throw e;
    } finally {
      release();
    }
  }

  private void release() {
    try {
      Calls.Task<Boolean> close =
          isAbandoned -> {
            core.close();
            return true;
          };
      new Calls().run(Calls.Kind.RELEASE, settings.timeout(), close, result -> {});
    } catch (IOException | TrivetException e) {
      // Nothing is left to store, and the cluster lets the session lapse.
      core.session().fence();
    } finally {
      blocks.clear();
    }
  }
}
