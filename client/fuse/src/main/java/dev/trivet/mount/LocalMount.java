package dev.trivet.mount;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.MountState;
import dev.trivet.files.PeriodicWriteBack;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.posix.FileSystemSource;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.files.sharing.FrontEnd;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.mount.kernel.BootClock;
import dev.trivet.mount.kernel.FuseConnection;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.kernel.SimulatedKernel;
import dev.trivet.mount.process.ServedMount;
import dev.trivet.mount.requests.VolumeFileSystem;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.proto.api.OpenSessionRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A mount whose requests this JVM serves. */
final class LocalMount implements ServedMount {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeMount.class);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final Duration ROOM_INTERVAL = Duration.ofSeconds(1);

  private final Path mountpoint;
  private final MountRecord record;
  private final VolumeSession session;
  private final FileSystemSource files;
  private final VolumeFileSystem fileSystem;
  private final FuseConnection connection;
  private final PeriodicWriteBack periodicWriteBack;
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile Runnable periodicTask = () -> {};
  private volatile boolean hasLostWrites;
  private volatile boolean isWaitingForRoom;

  private LocalMount(
      Path mountpoint,
      VolumeSession session,
      FileSystemSource files,
      VolumeFileSystem fileSystem,
      FuseConnection connection) {
    this.mountpoint = mountpoint;
    this.record = MountRecord.of(connection.directory());
    this.session = session;
    this.files = files;
    this.fileSystem = fileSystem;
    this.connection = connection;
    this.periodicWriteBack = new PeriodicWriteBack(fileSystem::writeBackOld);
  }

  static LocalMount open(
      TrivetClient client,
      String volume,
      Path mountpoint,
      String holder,
      WriteBudget budget,
      MountOptions options) {
    prepare(mountpoint);
    VolumeSession session = attach(client, volume, holder);
    return open(mountpoint, session, budget, options, RequestObserver.NONE);
  }

  static LocalMount open(
      TrivetClient client, String volume, Path mountpoint, String holder, Duration timeToLive) {
    prepare(mountpoint);
    VolumeSession session = attach(client, VolumeSession.request(volume, holder, timeToLive));
    return open(
        mountpoint, session, WriteBudget.ofHeap(), MountOptions.DEFAULT, RequestObserver.NONE);
  }

  FileSystemSource files() {
    return files;
  }

  /** Opens a session that another process can resume. */
  static VolumeSession attachResumable(TrivetClient client, String volume, String holder) {
    OpenSessionRequest.Builder request =
        VolumeSession.request(volume, holder, VolumeSession.TIME_TO_LIVE);
    request.getLeaseBuilder().setIsResumable(true);
    return attach(client, request);
  }

  static VolumeSession attach(TrivetClient client, String volume, String holder) {
    return attach(client, VolumeSession.request(volume, holder, VolumeSession.TIME_TO_LIVE));
  }

  private static VolumeSession attach(TrivetClient client, OpenSessionRequest.Builder request) {
    // Resumable sessions belong to the drivers, which retry within their callers' deadlines.
    Duration timeout =
        request.getLease().getIsResumable() ? Duration.ZERO : client.configuration().deadline();
    try {
      return VolumeSession.open(
          client.channel(), request.setCanShare(true), timeout, BootClock::nanoTime);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_IN_USE) {
        throw e;
      }
      throw ErrorCode.VOLUME_IN_USE.exception(
          e.getMessage()
              + "; several mounts need the option 'shared', which applies from the next mount on, and which would corrupt a database",
          e);
    }
  }

  private static FileSystemSource start(VolumeSession session, MountState.Settings settings) {
    return session.isShared()
        ? SharedMount.join(MountState.open(session, settings))
        : VolumeFiles.open(session, settings, FrontEnd.NONE);
  }

  boolean isShared() {
    return session.isShared();
  }

  /** Mounts the volume of a session, which is closed if this fails. */
  static LocalMount open(
      Path mountpoint,
      VolumeSession session,
      WriteBudget budget,
      MountOptions options,
      RequestObserver observer) {
    FileSystemSource files = null;
    boolean isServed = false;
    try {
      files = start(session, budget.settings());
      VolumeFileSystem fileSystem = new VolumeFileSystem(session, files, observer);
      FuseConnection connection =
          FuseConnection.mount(
              mountpoint.toRealPath(),
              "trivet:" + session.volume(),
              fileSystem,
              new MountOptions(options.isReadOnly() || session.isReadOnly(), options.allowsSuid()));
      LocalMount mount = serve(mountpoint, session, files, fileSystem, connection);
      isServed = true;
      return mount;
    } catch (IOException e) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "cannot mount at " + mountpoint + ": " + e.getMessage(), e);
    } finally {
      if (!isServed) {
        session.close();
        if (files != null) {
          files.close();
        }
      }
    }
  }

  static <T> T simulate(TrivetClient client, String volume, SimulatedKernel.Program<T> program)
      throws IOException {
    VolumeSession session = attach(client, volume, "simulation");
    FileSystemSource files = null;
    try {
      files = start(session, WriteBudget.ofHeap().settings());
      VolumeFileSystem fileSystem = new VolumeFileSystem(session, files);
      try (SimulatedKernel kernel = new SimulatedKernel(fileSystem)) {
        T result = program.run(kernel);
        fileSystem.syncAll();
        return result;
      }
    } finally {
      session.close();
      if (files != null) {
        files.close();
      }
    }
  }

  /** Starts the background work of a mount whose connection is being served. */
  static LocalMount serve(
      Path mountpoint,
      VolumeSession session,
      FileSystemSource files,
      VolumeFileSystem fileSystem,
      FuseConnection connection) {
    boolean isStarted = false;
    try {
      LocalMount mount = new LocalMount(mountpoint, session, files, fileSystem, connection);
      mount.record.write();
      // First, as it ends the rest.
      Thread.ofPlatform().name("volume-mount-end").start(mount::finish);
      mount.periodicWriteBack.start();
      session.flushOnRequest(mount::flush);
      isStarted = true;
      return mount;
    } finally {
      if (!isStarted) {
        connection.close();
      }
    }
  }

  /** Detaches what a killed process has left at the mount point. */
  static void prepare(Path mountpoint) {
    try {
      Mounts.detachDead(mountpoint);
    } catch (IOException e) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "cannot mount at " + mountpoint + ": " + e.getMessage(), e);
    }
    if (!Files.isDirectory(mountpoint)) {
      throw ErrorCode.NOT_A_DIRECTORY.exception(mountpoint + " is not a directory");
    }
  }

  VolumeFileSystem fileSystem() {
    return fileSystem;
  }

  FuseConnection connection() {
    return connection;
  }

  /** Runs a short task several times a second until the mount ends. */
  void whileMounted(Runnable task) {
    periodicTask = task;
  }

  @Override
  public Path mountpoint() {
    return mountpoint;
  }

  @Override
  public boolean isFenced() {
    return session.isFenced();
  }

  @Override
  public boolean isServed() {
    return connection.isServed() && !session.isFenced();
  }

  @Override
  public void addMetrics(MetricsPage page) {
    String[] volume = {"volume", session.volume()};
    page.gauge("trivet_mount_fenced", "1 once the session has ended.", isFenced(), volume);
    page.gauge(
        "trivet_mount_connected", "0 while requests wait for the cluster.", isCertain(), volume);
    page.gauge(
        "trivet_mount_uncommitted_bytes",
        "Data that was accepted and is not committed through Raft yet.",
        files.uncommittedBytes(),
        volume);
    session.syncs().addTo(page, session.volume());
    connection.statistics().addTo(page, session.volume());
  }

  /** Whether the mount has ended without storing all that it had accepted or that was mapped. */
  boolean hasLostWrites() {
    return hasLostWrites;
  }

  /** Whether the mount has left its directory, and has data for which the cluster has no room. */
  boolean isWaitingForRoom() {
    return isWaitingForRoom && ended.getCount() > 0;
  }

  /** Whether requests are served now, instead of waiting for contact with the cluster. */
  boolean isCertain() {
    return session.isCertain();
  }

  /** Whether requests wait because the cluster rejects the credentials. */
  boolean isLockedOut() {
    return session.isLockedOut();
  }

  /** Whether no other mount shares the volume now. */
  boolean isAlone() {
    return !(files instanceof SharedMount shared) || shared.isAlone();
  }

  /** The session's id, which the cluster does not list. */
  long sessionId() {
    return session.calls().sessionId();
  }

  @Override
  public void awaitEnd() throws InterruptedException {
    ended.await();
  }

  @Override
  public void close() {
    session.beginClosing();
    fileSystem.fetchMappedPages(SessionRetries.PATIENCE);
    var _ = writeBack();
    // Does not wait for programs that use the mount. Later writes are stored once it has ended.
    disconnect();
    awaitFinished();
  }

  private void flush() {
    fileSystem.fetchMappedPages(SessionRetries.PATIENCE);
    fileSystem.syncAll();
  }

  private void disconnect() {
    fileSystem.expireRoot();
    connection.close();
  }

  /** Stops serving, but neither unmounts nor releases the volume. Everything must be committed. */
  void leave() {
    session.leave();
    connection.leave();
    awaitFinished();
  }

  private void awaitFinished() {
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void finish() {
    try {
      while (!connection.awaitUnmounted(CHECK_INTERVAL)) {
        fileSystem.checkSession();
        periodicTask.run();
        if (record.isEndRequested()) {
          session.beginClosing();
          disconnect();
        }
      }
      if (connection.isStuck()) {
        periodicWriteBack.cancel();
        return;
      }
      periodicWriteBack.close();
      // The kernel does not wait for the closes that it sent, so they may not all have come.
      writeBackWhenThereIsRoom();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      session.close();
      record.remove();
      ended.countDown();
      // After a stuck mount this may block forever, and must not keep the process alive.
      if (connection.isStuck()) {
        Thread.ofVirtual().name("volume-mount-free").start(this::free);
      } else {
        free();
      }
    }
  }

  private void free() {
    files.close();
    fileSystem.closeDirectories();
  }

  /** However the mount was ended, its session outlasts full disks. Only a kill discards data. */
  private void writeBackWhenThereIsRoom() throws InterruptedException {
    TrivetException failure = writeBack();
    if (failure != null && mayWaitForRoom(failure)) {
      isWaitingForRoom = true;
      LOG.warn(
          "{} is unmounted, but holds its volume until there is room for what was written",
          mountpoint);
    }
    while (failure != null && mayWaitForRoom(failure)) {
      if (session.isCertain()) {
        session.prolongClosing();
      }
      Thread.sleep(ROOM_INTERVAL);
      failure = writeBack();
    }
    if (failure != null) {
      LOG.error("not all that was written to {} could be stored", mountpoint, failure);
    }
    hasLostWrites = failure != null || !files.lostWrites().isEmpty();
  }

  private boolean mayWaitForRoom(TrivetException failure) {
    return OpenFiles.isLackOfSpace(failure) && !session.hasGivenUp() && !session.isOver();
  }

  /** Returns why not everything could be stored; null if it was. */
  private @Nullable TrivetException writeBack() {
    try {
      if (!connection.isStuck()) {
        fileSystem.syncAll();
      }
      return null;
    } catch (TrivetException e) {
      return e;
    }
  }
}
