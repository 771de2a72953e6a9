package dev.trivet.nio.internal.vfs;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import java.io.IOException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.ReadOnlyFileSystemException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A volume that this process has attached to. {@link Names}, {@link Inodes} and {@link Handle} make
 * their calls through it. It outlasts its sessions: a call that has changed nothing when one ends
 * is repeated in the next. Thread-safe.
 */
public final class Volume {
  interface Task<T extends @Nullable Object> {
    T run(Session session) throws IOException, InterruptedException;
  }

  interface Action<T extends @Nullable Object> {
    T run(Session session, FileSystem files) throws IOException;
  }

  interface Change {
    void run(Session session, FileSystem files) throws IOException;
  }

  final VolumeSettings settings;
  final Losses losses;

  private final String name;
  private final Watches watches = new Watches();
  private final Sessions sessions;

  private Volume(TrivetClient client, String name, VolumeSettings settings) throws IOException {
    this.name = name;
    this.settings = settings;
    this.losses = new Losses(name);
    this.sessions = new Sessions(client, name, settings, watches, losses);
  }

  /** Opens a session on a volume or a snapshot. */
  public static Volume open(TrivetClient client, String name, VolumeSettings settings)
      throws IOException {
    try {
      return new Volume(client, name, settings);
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, name, null);
    }
  }

  public String name() {
    return name;
  }

  /** Equal for all that have the same shared volume open. */
  public Object identity() {
    MountedSession core = session().core;
    return core.session().isShared() ? core.identity() : this;
  }

  public Watches watches() {
    return watches;
  }

  /** The latest session, which may have ended. */
  Session session() {
    return sessions.current();
  }

  boolean isClosed() {
    return sessions.isClosed();
  }

  public boolean isReadOnly() {
    return session().core.session().isReadOnly();
  }

  /** Starts a new session if one is needed, and returns false if none follows. Does not block. */
  public boolean keepOpen() {
    return sessions.keepOpen();
  }

  /** Starts a new session if one is needed. Does not wait for the cluster. */
  public Health health() {
    return sessions.health();
  }

  public FileSystem.Usage usage() throws IOException {
    return query(name, (session, files) -> files.usage());
  }

  public void requireWritable() {
    if (isReadOnly()) {
      throw new ReadOnlyFileSystemException();
    }
  }

  <T extends @Nullable Object> T query(String path, Action<T> action) throws IOException {
    return call(Calls.Kind.QUERY, path, session -> session.use(action), result -> {});
  }

  void change(String path, Change change) throws IOException {
    requireWritable();
    perform(Calls.Kind.CHANGE, path, change);
  }

  /** Like the other {@code change}, with two paths in the exception. */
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
        (session, files) -> {
          change.run(session, files);
          return true;
        };
    call(kind, path, session -> session.use(action), result -> {});
  }

  /** As {@link Calls#run}, within a live session and with the JDK's exceptions. */
  <T extends @Nullable Object> T call(Calls.Kind kind, String path, Task<T> task, Consumer<T> undo)
      throws IOException {
    long began = System.nanoTime();
    while (true) {
      try {
        Session session = sessions.live(began);
        if (kind == Calls.Kind.CHANGE) {
          losses.requireNoLostLock();
        }
        T result = session.call(kind, began, isAbandoned -> task.run(session), undo);
        if (kind == Calls.Kind.CHANGE) {
          changed(session);
        }
        return result;
      } catch (Session.Ended _) {
        // The next round waits for a new session.
      } catch (TrivetException | ErrnoException e) {
        throw Errnos.toException(e, path, null);
      }
    }
  }

  private void changed(Session session) {
    losses.changed(session);
    if (isClosed()) {
      // The last commit may have begun before this change.
      throw new ClosedFileSystemException();
    }
  }

  /**
   * Commits everything that was written, unless that takes longer than the limit. Ignores
   * interrupts. Fails if the program has not been told of a loss.
   */
  public void sync(Duration limit) throws IOException {
    try {
      session().sync(limit);
      losses.requireAllReported();
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, name, null);
    }
  }

  /** Commits everything and releases the volume. The session ends even if this fails. */
  public void close() throws IOException {
    long began = System.nanoTime();
    Session last = sessions.stop();
    try {
      sync(settings.timeout());
    } catch (IOException e) {
      boolean isRejected =
          e.getCause() instanceof TrivetException cause && !cause.code().isTransient();
      if (!isRejected) {
        // Releasing the volume would wait for the cluster again. The session lapses instead.
        last.core.session().fence();
      }
      throw e;
    } finally {
      last.close(began);
    }
  }
}
