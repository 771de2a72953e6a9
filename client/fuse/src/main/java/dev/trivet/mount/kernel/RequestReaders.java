package dev.trivet.mount.kernel;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.Errno;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.memory.Budget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that read and handle the requests of one mount.
 *
 * <p>A thread handles the request that it has read: waking another one would cost more than most
 * requests do. When the last thread that was reading takes a request, it wakes or starts another.
 * Threads that stay idle end.
 *
 * <p>Threads and request memory come from budgets of the process. A read reserves memory for the
 * largest request, and keeps what the request turns out to need. Each mount is guaranteed a few
 * threads and one large request. Beyond its budget, and while it is paused, requests wait in the
 * kernel.
 *
 * <p>A thread that waits for another mount is <em>set aside</em>: it moves to a budget of its own,
 * another thread takes its place, and it ends with its request.
 */
final class RequestReaders {
  static final int MAX_REQUESTS = 24;

  private static final Logger LOG = LoggerFactory.getLogger(FuseConnection.class);
  private static final int LARGEST_BYTES = FuseConnection.MAX_TRANSFER_BYTES;

  /** Two of a mount's requests may wait for {@link DirtyPages}, whose own requests need a third. */
  private static final Budget THREADS = new Budget(64, 3);

  /** The threads that are set aside. One mount can have 264 of them. */
  private static final Budget ASIDE = new Budget(512, 8);

  private static final Budget BYTES =
      new Budget(Budget.heapPart(8, 48 << 20), LARGEST_BYTES + (128 << 10));

  /** With two, a program that makes one call after another wakes no spare thread. */
  private static final int MAX_READING = 2;

  private static final Duration IDLE_LIMIT = Duration.ofSeconds(2);
  private static final Duration INTERRUPT_INTERVAL = Duration.ofMillis(2);
  private static final Duration FIRST_POLL = Duration.ofNanos(50_000);

  private enum State {
    RUNNING,
    PAUSED,
    STOPPED
  }

  private static final class Reader {
    final ReadInterrupter interrupter = new ReadInterrupter();

    /** Counts the reads whose request, if any, has been handled. */
    final AtomicLong turns = new AtomicLong();

    volatile long turnBeganNanos;
    volatile boolean isReading;

    /** The number of the request that is being handled; 0 if none. */
    volatile long unique;

    /** Of the request that is being handled. */
    volatile @Nullable Caller caller;

    /** Set before {@code isReading} is cleared. */
    volatile boolean isWritingPages;

    volatile boolean isRetaining;

    /** Set before a read is interrupted because nothing has come for a while. */
    volatile boolean isIdle;
  }

  private final Path directory;
  private final int descriptor;
  private final RequestHandler handler;
  private final RunningRequests running;
  private final Consumer<Request> observer;
  private final RequestStatistics statistics = new RequestStatistics();
  private final Budget.Share threads = THREADS.share();
  private final Budget.Share asideThreads = ASIDE.share();
  private final Budget.Share bytes = BYTES.share();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition mayRead = lock.newCondition();
  private final Condition hasEnded = lock.newCondition();

  // Written under the lock.
  private final List<Reader> readers = new CopyOnWriteArrayList<>();
  private volatile State state = State.RUNNING;
  private int reading;

  /** The readers that neither read nor handle a request. */
  private int spare;

  /** The readers that are set aside, with their callers. They are among all readers. */
  @GuardedBy("lock") private final Map<Reader, Caller> aside = new HashMap<>();

  private boolean isGivenUp;

  /**
   * @param observer sees each request before it is handled; must not block
   */
  RequestReaders(
      Path directory,
      int descriptor,
      RequestHandler handler,
      RunningRequests running,
      Consumer<Request> observer) {
    this.directory = directory;
    this.descriptor = descriptor;
    this.handler = handler;
    this.running = running;
    this.observer = observer;
  }

  RequestStatistics statistics() {
    return statistics;
  }

  boolean isReading() {
    return readers.stream().anyMatch(reader -> reader.isReading);
  }

  /** Wakes or starts a reader if none is reading and the budgets allow it. */
  void keepReading() {
    lock.lock();
    try {
      if (state != State.RUNNING || reading > 0 || !bytes.hasRoom(LARGEST_BYTES)) {
        return;
      }
      if (spare > 0) {
        mayRead.signal();
      } else if (readers.size() - aside.size() < MAX_REQUESTS && threads.hasRoom(1)) {
        Reader reader = new Reader();
        Thread.ofPlatform().name("fuse-reader-" + readers.size()).daemon().start(() -> run(reader));
        threads.add(1);
        readers.add(reader);
        spare++;
      }
    } finally {
      lock.unlock();
    }
  }

  /** Called several times a second: uses what other mounts have freed, and frees what is idle. */
  void adjust() {
    readers.forEach(this::maybeSetAside);
    keepReading();
    for (Reader reader : readers) {
      if (reader.isReading
          && (readers.size() > 1 || reader.isRetaining)
          && System.nanoTime() - reader.turnBeganNanos > IDLE_LIMIT.toNanos()) {
        reader.isIdle = true;
        reader.interrupter.interrupt();
      }
    }
  }

  /**
   * If the budget is used up, a request keeps its place. It fails only when recalls are overdue,
   * because the mount would otherwise serve no file for as long as they last.
   */
  private void maybeSetAside(Reader reader) {
    lock.lock();
    try {
      Caller caller = reader.caller;
      if (caller == null || aside.containsKey(reader) || !caller.isWaitingLong()) {
        return;
      }
      if (asideThreads.tryAdd(1)) {
        aside.put(reader, caller);
        threads.add(-1);
      } else if (caller.isBehindRecall() && aside.values().stream().anyMatch(Caller::isOverdue)) {
        caller.leave();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether the reader was set aside. */
  @GuardedBy("lock") private boolean takeBack(Reader reader) {
    boolean wasAside = aside.remove(reader) != null;
    if (wasAside) {
      asideThreads.add(-1);
      threads.add(1);
    }
    return wasAside;
  }

  /** The lowest number among the requests that are being handled; 0 if there are none. */
  long oldestRequest() {
    return readers.stream().mapToLong(each -> each.unique).filter(n -> n != 0).min().orElse(0);
  }

  /** Waits until every write of mapped pages that has left the kernel's queue has been handled. */
  void awaitPageWrites() {
    record Turn(Reader reader, long number) {}
    for (Turn turn : readers.stream().map(each -> new Turn(each, each.turns.get())).toList()) {
      Reader reader = turn.reader();
      long pauseNanos = FIRST_POLL.toNanos();
      while (reader.turns.get() == turn.number()
          && (reader.isReading || reader.isWritingPages)
          && state != State.STOPPED) {
        // A thread in read(2) may be idle or may be receiving such a write.
        if (reader.isReading) {
          reader.interrupter.interrupt();
        }
        LockSupport.parkNanos(pauseNanos);
        pauseNanos = Math.min(2 * pauseNanos, INTERRUPT_INTERVAL.toNanos());
      }
    }
  }

  /**
   * Stops reading, and waits until no request is being handled. A request may depend on one that
   * has not been read, so this can time out; reading then continues.
   */
  boolean pause(Duration limit) throws InterruptedException {
    lock.lock();
    try {
      if (state == State.STOPPED) {
        return false;
      }
      state = State.PAUSED;
      long began = System.nanoTime();
      while (spare < readers.size()) {
        if (System.nanoTime() - began > limit.toNanos()) {
          unpause();
          return false;
        }
        interruptReads();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  void unpause() {
    lock.lock();
    try {
      if (state == State.PAUSED) {
        state = State.RUNNING;
        mayRead.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Makes each reader end after its current request. */
  void stop() throws InterruptedException {
    lock.lock();
    try {
      state = State.STOPPED;
      mayRead.signalAll();
      while (reading > 0) {
        interruptReads();
      }
    } finally {
      lock.unlock();
    }
  }

  /** After {@link #stop}: makes {@link #awaitEnd} return although some readers will never end. */
  void giveUp() {
    lock.lock();
    try {
      isGivenUp = true;
      hasEnded.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private void interruptReads() throws InterruptedException {
    readers.stream().filter(each -> each.isReading).forEach(each -> each.interrupter.interrupt());
    var _ = hasEnded.awaitNanos(INTERRUPT_INTERVAL.toNanos());
  }

  /** Waits until all readers have ended. */
  void awaitEnd() throws InterruptedException {
    lock.lock();
    try {
      while (!readers.isEmpty() && !isGivenUp) {
        hasEnded.await();
      }
      state = State.STOPPED;
    } finally {
      lock.unlock();
    }
  }

  private void run(Reader reader) {
    try (RequestBuffer buffer = new RequestBuffer()) {
      reader.interrupter.attach();
      while (awaitTurn(reader)) {
        receive(reader, buffer);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      reader.interrupter.detach();
      remove(reader);
    }
  }

  private void remove(Reader reader) {
    lock.lock();
    try {
      if (readers.remove(reader)) {
        var _ = takeBack(reader);
        spare--;
        threads.add(-1);
        hasEnded.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Reserves memory for a read. Returns false if the thread is to end. */
  private boolean awaitTurn(Reader reader) throws InterruptedException {
    lock.lock();
    try {
      long leftNanos = IDLE_LIMIT.toNanos();
      boolean isSurplus =
          (takeBack(reader) && readers.size() > 1) || (reader.isIdle && reading > 0);
      reader.isIdle = false;
      while (state != State.STOPPED && !isSurplus) {
        if (state == State.RUNNING && reading < MAX_READING && bytes.tryAdd(LARGEST_BYTES)) {
          spare--;
          reading++;
          reader.turnBeganNanos = System.nanoTime();
          reader.isReading = true;
          return true;
        }
        isSurplus = leftNanos <= 0 && readers.size() > 1;
        if (!isSurplus) {
          leftNanos = mayRead.awaitNanos(leftNanos > 0 ? leftNanos : IDLE_LIMIT.toNanos());
        }
      }
      remove(reader);
      keepReading();
      return false;
    } finally {
      lock.unlock();
    }
  }

  /** Reads and handles at most one request. */
  private void receive(Reader reader, RequestBuffer buffer) {
    Request request = buffer.request();
    int usedBytes = 0;
    try {
      long length;
      try {
        length = request.receive(descriptor);
        usedBytes = length < 0 ? 0 : request.bufferBytes();
        reader.isWritingPages = length >= 0 && request.isPageWriteBack();
      } finally {
        endRead(reader, usedBytes);
      }
      if (length >= 0) {
        dispatch(reader, request);
        buffer.used(usedBytes);
      } else {
        readFailed((int) -length);
      }
      if (reader.isIdle) {
        buffer.trim();
      }
      reader.isRetaining = buffer.isRetaining();
    } finally {
      endTurn(reader, usedBytes);
    }
  }

  private void endRead(Reader reader, int usedBytes) {
    lock.lock();
    try {
      reader.isReading = false;
      reading--;
      bytes.add(usedBytes - LARGEST_BYTES);
    } finally {
      lock.unlock();
    }
  }

  private void endTurn(Reader reader, int usedBytes) {
    lock.lock();
    try {
      reader.unique = 0;
      reader.caller = null;
      reader.isWritingPages = false;
      reader.turns.incrementAndGet();
      bytes.add(-usedBytes);
      spare++;
    } finally {
      lock.unlock();
    }
  }

  private void readFailed(int errno) {
    // ENOENT: the request was interrupted before it was read.
    if (errno == Errno.EINTR || errno == Errno.EAGAIN || errno == Errno.ENOENT) {
      return;
    }
    if (errno != Errno.ENODEV) {
      LOG.error("reading /dev/fuse for {} failed: errno {}", directory, errno);
    }
    try {
      stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void dispatch(Reader reader, Request request) {
    switch (request.opcode()) {
      case Opcode.FORGET, Opcode.BATCH_FORGET -> {
        reader.unique = request.unique();
        request.forEachForgotten(handler::forget);
      }
      case Opcode.INTERRUPT -> running.interrupt(request.body().getLong(0));
      default -> {
        reader.unique = request.unique();
        reader.caller = request.caller();
        handle(request);
      }
    }
  }

  private void handle(Request request) {
    long startNanos = System.nanoTime();
    try {
      keepReading();
      observer.accept(request);
      if (running.begin(request)) {
        request.caller().serve(() -> handler.handle(request));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("opcode {} on inode {} failed", request.opcode(), request.node(), e);
    } finally {
      running.end(request);
      if (!request.hasResponse()) {
        request.sendError(Errno.EIO);
      }
      statistics.record(request, System.nanoTime() - startNanos);
    }
  }
}
