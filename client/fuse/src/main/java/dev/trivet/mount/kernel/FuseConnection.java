package dev.trivet.mount.kernel;

import static org.slf4j.MarkerFactory.getMarker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One kernel mount, from mount(2) to its end.
 *
 * <p>The kernel ends the connection when its last descriptor is closed. So if another process holds
 * a {@linkplain #duplicateAnchor duplicate}, the mount outlives this one, and its requests wait
 * until a process {@linkplain #resume resumes} it.
 */
public final class FuseConnection implements AutoCloseable {
  /** The most bytes in one read or write. */
  public static final int MAX_TRANSFER_BYTES = 1 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(FuseConnection.class);

  private final Path directory;

  /** Distinguishes this mount from others at the same directory. */
  private final @Nullable String device;

  /** Keeps the connection alive. No request is read from it after INIT. */
  private final Descriptor anchor;

  /** Requests are read from a clone, so that those of a process that dies fail and do not hang. */
  private final Descriptor queue;

  private final RequestHandler handler;
  private final KernelChannel channel;
  private final RequestReaders readers;
  private final RunningRequests running;
  private final DirtyPages dirtyPages;
  private final Watchdog watchdog;
  private final Thread watcher;
  private volatile boolean isStuck;
  private final CountDownLatch ended = new CountDownLatch(1);

  private FuseConnection(
      Path directory, Descriptor anchor, Descriptor queue, RequestHandler handler)
      throws IOException {
    this.running = new RunningRequests(handler::isStalled);
    this.directory = directory;
    this.device = Mounts.deviceAt(directory);
    this.anchor = anchor;
    this.queue = queue;
    this.handler = handler;
    this.dirtyPages = new DirtyPages(directory, this::awaitPageWrites);
    this.readers =
        new RequestReaders(directory, queue.number(), handler, running, dirtyPages::observe);
    this.channel = new KernelChannel(directory, queue.number(), running, dirtyPages, readers);
    this.watchdog = new Watchdog(handler, readers::oldestRequest, System::nanoTime);
    this.watcher =
        Thread.ofPlatform()
            .name("fuse-watcher")
            .daemon()
            .unstarted(() -> running.watch(this::check));
  }

  /**
   * Mounts and begins to serve. Needs root. Permissions are checked by the kernel ({@code
   * default_permissions}); devices and setuid programs on the mount are inert.
   *
   * @param directory without symbolic links
   * @param source what {@code mount} and {@code df} show as the device
   * @throws IOException with the errno if the kernel rejects the mount
   */
  public static FuseConnection mount(Path directory, String source, RequestHandler handler)
      throws IOException {
    return mount(directory, source, handler, MountOptions.DEFAULT);
  }

  /** Like the other {@code mount}, with options. */
  public static FuseConnection mount(
      Path directory, String source, RequestHandler handler, MountOptions options)
      throws IOException {
    try (Descriptor anchor = Descriptor.openFuseDevice()) {
      Handshake.mount(anchor, directory, source, options);
      boolean isServed = false;
      try {
        Handshake.negotiate(anchor, handler);
        FuseConnection connection = resume(directory, anchor, null, handler);
        connection.raiseReadAhead();
        isServed = true;
        return connection;
      } finally {
        if (!isServed) {
          Mounts.abandon(directory);
        }
      }
    }
  }

  /**
   * Serves a connection that has completed INIT. The descriptors stay the caller's.
   *
   * @param queue from {@link #duplicateQueue}, if the handler is to respond to requests that were
   *     read from it
   */
  public static FuseConnection resume(
      Path directory, Descriptor anchor, @Nullable Descriptor queue, RequestHandler handler)
      throws IOException {
    Descriptor ownAnchor = anchor.duplicate();
    Descriptor ownQueue = null;
    boolean isServed = false;
    try {
      ownQueue = queue == null ? anchor.cloneFuseChannel() : queue.duplicate();
      FuseConnection connection = new FuseConnection(directory, ownAnchor, ownQueue, handler);
      connection.start();
      isServed = true;
      return connection;
    } finally {
      if (!isServed) {
        ownAnchor.close();
        if (ownQueue != null) {
          ownQueue.close();
        }
      }
    }
  }

  private void start() {
    handler.connected(channel);
    readers.keepReading();
    watcher.start();
    Thread.ofVirtual().name("fuse-closer").start(this::finish);
  }

  private void awaitPageWrites() {
    readers.awaitPageWrites();
  }

  private void check() {
    readers.adjust();
    if (!isStuck && watchdog.isStuck()) {
      endStuck();
    }
  }

  /**
   * Gives programs errors, and ends without the threads that are stuck. The dead mount stays at its
   * directory until {@link #close}, so that programs do not write to the disk below it.
   */
  private void endStuck() {
    LOG.error(
        getMarker("FuseConnection.stuck"),
        "a request on {} has made no progress for {} s although the cluster responds; ending the"
            + " mount. Threads:\n{}",
        directory,
        handler.stuckLimit().toSeconds(),
        Watchdog.dumpThreads());
    isStuck = true;
    handler.stuck();
    if (isInPlace()) {
      var _ = Mounts.abort(directory);
    }
    // A stuck thread that wakes up must not respond through a descriptor that was reused.
    running.failAll();
    try {
      readers.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    readers.giveUp();
  }

  /** Whether the connection was ended because a request made no progress. */
  public boolean isStuck() {
    return isStuck;
  }

  /** INIT can only lower the kernel's read-ahead from 128 KiB, which limits the size of reads. */
  private void raiseReadAhead() {
    Path setting = Path.of("/sys/class/bdi/" + device + "/read_ahead_kb");
    try {
      Files.writeString(
          setting, String.valueOf(MAX_TRANSFER_BYTES >> 10), StandardOpenOption.WRITE);
    } catch (IOException e) {
      // Usual in a container. The mount's own read-ahead still fetches 1 MiB at a time.
      LOG.debug("failed to write {}", setting, e);
    }
  }

  public RequestStatistics statistics() {
    return readers.statistics();
  }

  public Path directory() {
    return directory;
  }

  /** The mount's device number, MAJOR:MINOR. */
  public @Nullable String device() {
    return device;
  }

  /** A descriptor that keeps the connection alive. */
  public Descriptor duplicateAnchor() throws IOException {
    return duplicate(anchor);
  }

  /** A descriptor that keeps the requests alive that were read and have no response yet. */
  public Descriptor duplicateQueue() throws IOException {
    return duplicate(queue);
  }

  private synchronized Descriptor duplicate(Descriptor descriptor) throws IOException {
    if (ended.getCount() == 0) {
      throw new IOException(directory + " is no longer mounted");
    }
    return descriptor.duplicate();
  }

  /** Stops reading requests. Returns false, and reads on, if the running ones take too long. */
  public boolean pause(Duration limit) throws InterruptedException {
    return readers.pause(limit);
  }

  public void unpause() {
    readers.unpause();
  }

  /**
   * Whether the directory leads to this connection. After an unmount it does not, although a
   * container's copy of the mount may still be served.
   */
  public boolean isServed() {
    return ended.getCount() > 0 && !isStuck && isInPlace();
  }

  /** Waits until the mount is unmounted, by any process, and every request has its response. */
  public void awaitUnmounted() throws InterruptedException {
    ended.await();
  }

  /** Like the other {@code awaitUnmounted}; returns false if the limit passes first. */
  public boolean awaitUnmounted(Duration limit) throws InterruptedException {
    return ended.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Ends the connection and unmounts. A program that still uses the mount, or a copy of it in
   * another mount namespace, gets errors from now on. A newer mount at the directory is left alone.
   *
   * <p>All completed writes have arrived by then: the kernel holds back only the pages of files
   * that are still mapped. {@link KernelChannel#writeBackPages} fetches those.
   */
  @Override
  public void close() {
    if (isServed()) {
      int errno = Mounts.abort(directory);
      if (errno != 0) {
        LOG.warn("{} is in use (errno {}): its users get errors from now on", directory, errno);
        Mounts.detach(directory);
      }
    }
    leave();
    if (isStuck) {
      detachDead();
    }
  }

  private void detachDead() {
    try {
      Mounts.detachDead(directory);
    } catch (IOException e) {
      LOG.warn("failed to detach {}", directory, e);
    }
  }

  /** Stops serving and closes this process's descriptors, without unmounting. */
  public void leave() {
    channel.close();
    try {
      readers.stop();
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isInPlace() {
    try {
      return Objects.equals(device, Mounts.deviceAt(directory));
    } catch (IOException e) {
      LOG.warn("failed to read the mount table; assuming that {} is still mounted", directory, e);
      return true;
    }
  }

  private void finish() {
    try {
      readers.awaitEnd();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    watcher.interrupt();
    dirtyPages.close();
    channel.close();
    synchronized (this) {
      queue.close();
      anchor.close();
      ended.countDown();
    }
  }
}
