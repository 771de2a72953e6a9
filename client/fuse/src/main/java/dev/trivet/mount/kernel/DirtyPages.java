package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the kernel hand over what programs have stored through shared mappings. It sends neither
 * LSEEK nor FSYNCDIR after those pages, and drops them when a connection is aborted.
 *
 * <p>A thread opens the mount point and calls syncfs(2), which queues the writes but need not wait
 * for them. The RELEASEDIR of that descriptor goes through the same queue, so when it arrives, all
 * the writes have left the kernel.
 *
 * <p>That thread may wait for this process uninterruptibly. It therefore has a descriptor table of
 * its own, without /dev/fuse: otherwise a killed process would keep its connection open and never
 * end. Thread-safe.
 */
final class DirtyPages {
  private static final Logger LOG = LoggerFactory.getLogger(DirtyPages.class);

  /** O_APPEND, O_NONBLOCK and O_DSYNC mean nothing for a directory, so they mark our descriptor. */
  private static final int MARK = 02000 | 04000 | 010000;

  private static final int SYS_CLOSE_RANGE = 436;
  private static final int CLOSE_RANGE_UNSHARE = 2;
  private static final int FIRST_AFTER_STDERR = 3;

  private final Path directory;
  private final Runnable awaitWrites;

  /** The round that has not begun yet. Guarded by this object's monitor, as is the next field. */
  private @Nullable CompletableFuture<Boolean> next;

  private boolean isRunning;

  // Of the round that is running.
  private volatile boolean isOpened;
  private volatile int thread;
  private volatile int errno;
  private volatile CompletableFuture<Boolean> released = new CompletableFuture<>();

  private volatile boolean isClosed;
  private volatile boolean isFailureLogged;

  /**
   * @param awaitWrites waits until the writes that have left the kernel are handled
   */
  DirtyPages(Path directory, Runnable awaitWrites) {
    this.directory = directory;
    this.awaitWrites = awaitWrites;
  }

  /**
   * Completes when the handler has had every page that is dirty now; with false if that is not
   * possible, as when the mount is no longer at its directory. Does not block.
   */
  synchronized CompletableFuture<Boolean> writeBack() {
    CompletableFuture<Boolean> round = next == null ? new CompletableFuture<>() : next;
    next = round;
    if (!isRunning) {
      Thread.ofPlatform().name("fuse-dirty-pages").daemon().start(this::runRounds);
      isRunning = true;
    }
    return round;
  }

  /** Must see each request before it is handled. */
  void observe(Request request) {
    if (request.opcode() == Opcode.OPENDIR && (request.body().getInt(0) & MARK) == MARK) {
      isOpened = true;
      thread = request.pid();
    } else if (request.opcode() == Opcode.RELEASEDIR && (request.body().getInt(8) & MARK) == MARK) {
      released.complete(true);
    }
  }

  /** Whether a request comes from the thread of the running round. */
  boolean isOwn(Request request) {
    return isOpened && !released.isDone() && request.pid() == thread;
  }

  /** No more requests will arrive. */
  void close() {
    isClosed = true;
    released.complete(false);
  }

  private synchronized @Nullable CompletableFuture<Boolean> takeNext() {
    CompletableFuture<Boolean> round = next;
    next = null;
    isRunning = round != null;
    return round;
  }

  private void runRounds() {
    for (CompletableFuture<Boolean> round = takeNext(); round != null; round = takeNext()) {
      try {
        round.complete(runRound());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        round.complete(false);
      }
    }
  }

  private boolean runRound() throws InterruptedException {
    isOpened = false;
    errno = Errno.EIO;
    released = new CompletableFuture<>();
    if (isClosed) {
      return false;
    }
    Thread.ofPlatform().name("fuse-syncfs").daemon().start(this::syncIsolated).join();
    if (errno != 0) {
      if (!isFailureLogged && !isClosed) {
        isFailureLogged = true;
        LOG.warn("failed to write back the mapped files of {}: errno {}", directory, errno);
      }
      return false;
    }
    boolean isReleased = released.join();
    awaitWrites.run();
    return isReleased && !isClosed;
  }

  /** Once its descriptors are closed, this thread cannot load classes from jars, and so not log. */
  private void syncIsolated() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Libc.CALL_STATE);
      MemorySegment path = arena.allocateFrom(directory.toString());
      int result =
          Libc.call(
              "syscall", SYS_CLOSE_RANGE, FIRST_AFTER_STDERR, 0xffffffffL, CLOSE_RANGE_UNSHARE);
      int opened = result < 0 ? result : DeviceCalls.open(state, path, MARK);
      if (opened < 0) {
        errno = -opened;
        return;
      }
      // The handler knows of failed writes itself, so the result does not matter.
      if (isOpened) {
        var _ = Libc.call("syncfs", opened);
      }
      var _ = DeviceCalls.close(state, opened);
      errno = isOpened ? 0 : Errno.ENODEV;
    }
  }
}
