package dev.trivet.mount.kernel;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.Errno;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that read and handle the requests of one mount.
 *
 * <p>A thread handles the request that it has read: waking another one would cost more than most
 * requests do. When the last idle thread takes a request it starts one more, up to {@link
 * #MAX_REQUESTS}. Beyond that, and while the readers are paused, requests wait in the kernel.
 */
final class RequestReaders {
  static final int MAX_REQUESTS = 24;

  private static final Logger LOG = LoggerFactory.getLogger(FuseConnection.class);
  private static final long INTERRUPT_INTERVAL_MILLIS = 2;

  private enum State {
    RUNNING,
    PAUSED,
    STOPPED
  }

  private static final class Reader {
    final ReadInterrupter interrupter = new ReadInterrupter();

    /** Set before the state is checked, so whoever changes the state sees a read that follows. */
    volatile boolean isReading;
  }

  private final Path directory;
  private final int descriptor;
  private final RequestHandler handler;
  private final RunningRequests running;
  private final RequestPool requests =
      new RequestPool(MAX_REQUESTS, FuseConnection.MAX_TRANSFER_BYTES);
  private final RequestStatistics statistics = new RequestStatistics();
  private final List<Reader> readers = new CopyOnWriteArrayList<>();
  private final AtomicInteger idleReaders = new AtomicInteger();

  // Written under this object's monitor, which is notified.
  private volatile State state = State.RUNNING;
  private int parkedReaders;
  private int endedReaders;

  RequestReaders(Path directory, int descriptor, RequestHandler handler, RunningRequests running) {
    this.directory = directory;
    this.descriptor = descriptor;
    this.handler = handler;
    this.running = running;
  }

  RequestStatistics statistics() {
    return statistics;
  }

  /** Starts one more reader, unless the limit is reached. */
  synchronized void startReader() {
    if (readers.size() < MAX_REQUESTS) {
      Reader reader = new Reader();
      idleReaders.incrementAndGet();
      Thread.ofPlatform().name("fuse-reader-" + readers.size()).daemon().start(() -> run(reader));
      readers.add(reader);
    }
  }

  /**
   * Stops reading, and waits until no request is being handled. A request may depend on one that
   * has not been read, so this can time out; reading then continues.
   */
  synchronized boolean pause(Duration limit) throws InterruptedException {
    if (state == State.STOPPED) {
      return false;
    }
    state = State.PAUSED;
    long began = System.nanoTime();
    while (parkedReaders + endedReaders < readers.size()) {
      if (System.nanoTime() - began > limit.toNanos()) {
        unpause();
        return false;
      }
      interruptReads();
    }
    return true;
  }

  synchronized void unpause() {
    if (state == State.PAUSED) {
      state = State.RUNNING;
      notifyAll();
    }
  }

  /** Makes each reader end after its current request. */
  synchronized void stop() throws InterruptedException {
    state = State.STOPPED;
    notifyAll();
    while (readers.stream().anyMatch(reader -> reader.isReading)) {
      interruptReads();
    }
  }

  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private synchronized void interruptReads() throws InterruptedException {
    readers.stream().filter(each -> each.isReading).forEach(each -> each.interrupter.interrupt());
    wait(INTERRUPT_INTERVAL_MILLIS);
  }

  /** Waits until all readers have ended, and frees their memory. */
  synchronized void awaitEnd() throws InterruptedException {
    while (endedReaders < readers.size()) {
      wait();
    }
    requests.close();
  }

  private void run(Reader reader) {
    try {
      reader.interrupter.attach();
      while (awaitRunning() && receive(reader)) {}
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      reader.isReading = false;
      reader.interrupter.detach();
      synchronized (this) {
        endedReaders++;
        notifyAll();
      }
    }
  }

  /** Returns false once the readers are stopped. */
  private boolean awaitRunning() throws InterruptedException {
    if (state == State.RUNNING) {
      return true;
    }
    synchronized (this) {
      parkedReaders++;
      try {
        while (state == State.PAUSED) {
          wait();
        }
      } finally {
        parkedReaders--;
      }
      return state == State.RUNNING;
    }
  }

  /** Reads and handles at most one request. Returns false once the connection has ended. */
  private boolean receive(Reader reader) throws InterruptedException {
    Request request = requests.take();
    reader.isReading = true;
    long length = state == State.RUNNING ? request.receive(descriptor) : -Errno.EINTR;
    reader.isReading = false;
    if (length >= 0) {
      dispatch(request);
      return true;
    }
    requests.giveBack(request);
    int errno = (int) -length;
    // ENOENT: the request was interrupted before it was read.
    if (errno == Errno.EINTR || errno == Errno.EAGAIN || errno == Errno.ENOENT) {
      return true;
    }
    if (errno != Errno.ENODEV) {
      LOG.error(
          getMarker("FuseConnection.reading-dev-fuse-for-failed-errno"),
          "reading /dev/fuse for {} failed: errno {}",
          directory,
          errno);
    }
    return false;
  }

  private void dispatch(Request request) {
    switch (request.opcode()) {
      case Opcode.FORGET, Opcode.BATCH_FORGET -> {
        request.forEachForgotten(handler::forget);
        requests.giveBack(request);
      }
      case Opcode.INTERRUPT -> {
        running.interrupt(request.body().getLong(0));
        requests.giveBack(request);
      }
      default -> {
        if (idleReaders.decrementAndGet() == 0) {
          startReader();
        }
        handle(request);
        idleReaders.incrementAndGet();
      }
    }
  }

  private void handle(Request request) {
    long startNanos = System.nanoTime();
    try {
      if (running.begin(request)) {
        handler.handle(request);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error(
          getMarker("FuseConnection.opcode-on-inode-failed"),
          "opcode {} on inode {} failed",
          request.opcode(),
          request.node(),
          e);
    } finally {
      running.end(request);
      if (!request.isAnswered()) {
        request.sendError(Errno.EIO);
      }
      statistics.record(request, System.nanoTime() - startNanos);
      requests.giveBack(request);
    }
  }
}
