package dev.trivet.mount;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.MountState;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.FileSystemSource;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.kernel.BootClock;
import dev.trivet.mount.kernel.Descriptor;
import dev.trivet.mount.kernel.FuseConnection;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.requests.VolumeFileSystem;
import dev.trivet.mount.resume.MountTracker;
import dev.trivet.mount.resume.OpenInodes;
import dev.trivet.mount.resume.ResumeFile;
import dev.trivet.mount.resume.ResumeFile.Flag;
import dev.trivet.mount.shared.Handover;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.proto.resume.SuspendedMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mount that another process on this machine can resume, if a third one has kept its FUSE
 * connection open. For the volume driver; not part of the client's API.
 *
 * <p>Node ids are inode numbers, so the successor needs only the session and the open files, which
 * a {@link ResumeFile} has at all times. It resumes only a mount that is marked clean there, or was
 * {@linkplain #suspend suspended}: if an acknowledged write were lost, a later fsync would lie.
 *
 * <p>Each resumption begins a new epoch, whose requests and handles have higher numbers than all
 * earlier ones. So the cluster rejects a delayed request of the previous process.
 */
public final class ResumableMount {
  private static final Logger LOG = LoggerFactory.getLogger(ResumableMount.class);
  private static final int EPOCH_SHIFT = 44;
  private static final Duration PAUSE_LIMIT = Duration.ofSeconds(2);

  /**
   * Where a mount is.
   *
   * @param state a directory for the mount's state, which only root may reach
   */
  public record Place(Path mountpoint, Path state) {
    /** The path of its {@link ResumeFile}. */
    public Path file() {
      return state.resolve("mount");
    }

    private Path suspended() {
      return state.resolve("suspended");
    }

    /** Deletes the state, after which the mount cannot be resumed. */
    public void forget() throws IOException {
      if (Files.isDirectory(state)) {
        try (Stream<Path> files = Files.list(state)) {
          for (Path file : files.toList()) {
            Files.delete(file);
          }
        }
        Files.delete(state);
      }
    }
  }

  private final Place place;
  private final LocalMount mount;
  private final ResumeFile file;
  private final long epoch;
  private final long sessionId;
  private final long mountedMillis;

  private ResumableMount(Place place, LocalMount mount, ResumeFile file, MountTracker tracker) {
    this.place = place;
    this.mount = mount;
    this.file = file;
    this.epoch = file.epoch();
    this.sessionId = file.sessionId();
    this.mountedMillis = file.mountedMillis();
    // A fenced mount drops its changes, and its session may still exist for a successor.
    tracker.watch(() -> mount.fileSystem().isCommitted() && !mount.isFenced());
    tracker.markIfClean();
    mount.whileMounted(tracker::markIfClean);
  }

  /** As {@link VolumeMount#openInProcess}. */
  public static ResumableMount open(
      TrivetClient client,
      String volume,
      Place place,
      String holder,
      WriteBudget budget,
      MountOptions options)
      throws IOException {
    place.forget();
    VolumeSession session = LocalMount.attachResumable(client, volume, holder);
    ResumeFile file = null;
    try {
      long sessionId = session.calls().sessionId();
      Files.createDirectories(place.state());
      file = ResumeFile.create(place.file(), sessionId, System.currentTimeMillis());
      MountTracker tracker = new MountTracker(file);
      LocalMount mount = LocalMount.open(place.mountpoint(), session, budget, options, tracker);
      String device = mount.connection().device();
      file.setDevice(device == null ? "0:0" : device);
      return new ResumableMount(place, mount, file, tracker);
    } catch (IOException | RuntimeException e) {
      session.close();
      if (file != null) {
        file.close();
      }
      throw e;
    }
  }

  /**
   * Serves the mount of a process that has ended. Waits through an outage of the cluster. The
   * descriptors stay the caller's.
   *
   * @param queue from {@link #duplicateQueue}, if the mount was suspended
   * @throws IOException if it cannot be resumed; its session has then been closed
   * @throws TrivetException SESSION_EXPIRED if the session has ended meanwhile
   */
  public static ResumableMount resume(
      TrivetClient client,
      Place place,
      WriteBudget budget,
      Descriptor anchor,
      @Nullable Descriptor queue)
      throws IOException {
    ResumeFile file = ResumeFile.open(place.file());
    VolumeSession session = null;
    try {
      SuspendedMount saved = queue == null ? null : readSuspended(place, file.epoch());
      long base = file.nextEpoch() << EPOCH_SHIFT;
      session = VolumeSession.resume(client.channel(), file.sessionId(), base, BootClock::nanoTime);
      if (saved == null && !file.has(Flag.CLEAN)) {
        throw new IOException("the previous process died with uncommitted changes or held locks");
      }
      if (file.has(Flag.INCOMPLETE)) {
        throw new IOException("the previous process could not record all open files");
      }
      if (!file.device().equals(Mounts.deviceAt(place.mountpoint()))) {
        throw new IOException("it was unmounted meanwhile");
      }
      SuspendedMount state = saved == null ? SuspendedMount.getDefaultInstance() : saved;
      MountTracker tracker = new MountTracker(file);
      FileSystemSource files = start(session, budget, file, state, base);
      try {
        VolumeFileSystem fileSystem = new VolumeFileSystem(session, files, tracker);
        fileSystem.negotiated(file.has(Flag.SETXATTR_FLAGS));
        fileSystem.restore(state, base, file.has(Flag.DISTRUSTS_PAGES));
        fileSystem.restoreListings(file.listings());
        FuseConnection connection =
            FuseConnection.resume(
                place.mountpoint(), anchor, saved == null ? null : queue, fileSystem);
        LocalMount mount =
            LocalMount.serve(place.mountpoint(), session, files, fileSystem, connection);
        return new ResumableMount(place, mount, file, tracker);
      } catch (IOException | RuntimeException e) {
        session.close();
        files.close();
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      if (session != null) {
        session.close();
      }
      file.close();
      throw e;
    }
  }

  private static @Nullable SuspendedMount readSuspended(Place place, long epoch)
      throws IOException {
    if (!Files.exists(place.suspended())) {
      return null;
    }
    SuspendedMount saved = SuspendedMount.parseFrom(Files.readAllBytes(place.suspended()));
    return saved.getEpoch() == epoch ? saved : null;
  }

  private static FileSystemSource start(
      VolumeSession session, WriteBudget budget, ResumeFile file, SuspendedMount saved, long base) {
    MountState state = MountState.open(session, budget.settings());
    Function<FileSystem, Handover> openFiles =
        files -> OpenInodes.load(files, file.openFiles(), saved.getLostWritesList());
    if (session.isShared()) {
      return SharedMount.resume(
          state, new SharedMount.Resumption(base, openFiles, saved.getLocksList()));
    }
    VolumeFiles files = new VolumeFiles(state);
    try {
      openFiles.apply(files).restore(files);
      return files;
    } catch (RuntimeException e) {
      files.close();
      throw e;
    }
  }

  public VolumeMount mount() {
    return new VolumeMount(mount);
  }

  /** When the volume was mounted, by whichever process. */
  public long mountedMillis() {
    return mountedMillis;
  }

  /** The id of the mount's session, which is its secret. */
  public long sessionId() {
    return sessionId;
  }

  /** Whether other mounts can have the volume too. */
  public boolean isShared() {
    return mount.isShared();
  }

  /** Whether the cluster has renewed the session recently. */
  public boolean isConnected() {
    return mount.isCertain();
  }

  /** Whether the cluster responds, but rejects the credentials. */
  public boolean isLockedOut() {
    return mount.isLockedOut();
  }

  /** Whether {@link #close} waits until the cluster has room for what was written. */
  public boolean isWaitingForRoom() {
    return mount.isWaitingForRoom();
  }

  /** As {@link FuseConnection#device}. */
  public @Nullable String device() {
    return mount.connection().device();
  }

  /** As {@link FuseConnection#duplicateAnchor}. */
  public Descriptor duplicateAnchor() throws IOException {
    return mount.connection().duplicateAnchor();
  }

  /** As {@link FuseConnection#duplicateQueue}. */
  public Descriptor duplicateQueue() throws IOException {
    return mount.connection().duplicateQueue();
  }

  /**
   * Stops handling requests and commits everything. Must be followed by {@link #suspend} or {@link
   * #unpause}.
   *
   * @return false if that was not possible in time; the mount then goes on
   */
  public boolean pause(Duration limit) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    // Most data is committed while programs still run.
    if (!commit(end)) {
      return false;
    }
    while (System.nanoTime() - end < 0) {
      if (mount.fileSystem().holdNotifications(PAUSE_LIMIT)
          && mount.connection().pause(PAUSE_LIMIT)) {
        if (commit(end)) {
          return true;
        }
        break;
      }
      unpause();
      Thread.sleep(PAUSE_LIMIT.dividedBy(4));
    }
    unpause();
    return false;
  }

  private boolean commit(long endNanos) throws InterruptedException {
    try {
      CompletableFuture.runAsync(mount.fileSystem()::commitAll, Thread::startVirtualThread)
          .get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("failed to commit the changes of {} before a handover", place.mountpoint(), e);
      return false;
    }
  }

  public void unpause() {
    mount.connection().unpause();
    mount.fileSystem().releaseNotifications();
  }

  /**
   * Leaves a paused mount to a successor. No competitor gets the volume for the session's full time
   * to live.
   *
   * @throws IOException if the state could not be saved; this process has left all the same
   */
  public void suspend() throws IOException {
    try {
      SuspendedMount saved = mount.fileSystem().save().setEpoch(epoch).build();
      Path next = place.state().resolve("suspended.new");
      Files.move(
          Files.write(next, saved.toByteArray()),
          place.suspended(),
          StandardCopyOption.ATOMIC_MOVE);
    } finally {
      mount.leave();
      file.close();
    }
  }

  /** As {@link VolumeMount#close}. No other process may hold the connection any more. */
  public void close() throws IOException {
    try {
      mount.close();
    } finally {
      file.close();
      place.forget();
    }
  }
}
