package dev.trivet.mount.kernel;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.math.LongMath;
import dev.trivet.common.BoundedMap;
import dev.trivet.errors.Errno;
import dev.trivet.files.callers.Caller;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Releases killed processes from requests that wait for the cluster. The kernel keeps a process
 * alive until every request that was read has a response, so such a request is abandoned: it gets
 * an error while its handler runs on. A handler that waits for another mount ends at once.
 *
 * <p>FUSE_INTERRUPT does not say whether the signal was fatal, so {@code /proc} decides. A caller
 * outside this PID namespace is released after any signal, but only while the handler is stalled or
 * the request's recall is overdue. So is a program that handles Ctrl-C on its terminal.
 *
 * <p>The kernel drops its locks when it has the response. To keep changes in order, new requests
 * wait until every abandoned change or close has ended. Thread-safe.
 */
final class RunningRequests {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  /** Unless the handler is stalled, a request has this long to end normally. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private static final int MAX_INTERRUPTS = 1024;
  private static final int FATTR_SIZE = 1 << 3;

  /**
   * @param release sends the error
   */
  private record Running(
      Runnable release, long unique, int opcode, int pid, long beganNanos, Caller caller) {}

  private final BooleanSupplier isStalled;
  private final Semaphore checkNow = new Semaphore(0);

  /** Those that may be abandoned; bounded by the readers. Guarded by this, as are the sets. */
  private final Map<Long, Running> running = new HashMap<>();

  /** Those whose handler has returned without a response; bounded by the handler. */
  private final Map<Long, Running> deferred = new HashMap<>();

  /** Every request that has begun and not ended. */
  private final Set<Request> all = new HashSet<>();

  private boolean isFailed;

  private final Set<Long> abandonedChanges = new HashSet<>();

  /** The latest ones. An interrupt may be read before its request has begun or after its end. */
  private final Set<Long> interrupted = Collections.newSetFromMap(new BoundedMap<>(MAX_INTERRUPTS));

  RunningRequests(BooleanSupplier isStalled) {
    this.isStalled = isStalled;
  }

  /** Waits for the request's turn; false if it was abandoned meanwhile. Needs an {@link #end}. */
  synchronized boolean begin(Request request) throws InterruptedException {
    int opcode = request.opcode();
    boolean isClose = Opcode.isClose(opcode);
    all.add(request);
    if (isFailed) {
      request.abandon(Errno.EIO);
    } else if (opcode == Opcode.FLUSH || (!isClose && !request.isPageWriteBack())) {
      long unique = request.unique();
      // Programs retry after EINTR, which is wrong for a change of names that may still be made.
      Runnable release =
          () -> request.abandon(Opcode.changesNames(opcode) ? Errno.EIO : Errno.EINTR);
      running.put(
          unique,
          new Running(release, unique, opcode, request.pid(), System.nanoTime(), request.caller()));
      if (interrupted.contains(unique)) {
        checkNow.release();
      }
    }
    while (!isClose && !abandonedChanges.isEmpty() && !request.isAbandoned()) {
      wait();
    }
    return !request.isAbandoned();
  }

  synchronized void end(Request request) {
    all.remove(request);
    running.remove(request.unique());
    if (abandonedChanges.remove(request.unique())) {
      notifyAll();
    }
  }

  /** As {@link KernelChannel#heldPages}. */
  synchronized RangeSet<Long> heldPages(long inode, int pageBytes) {
    RangeSet<Long> held = TreeRangeSet.create();
    for (Request request : all) {
      if (request.node() != inode || request.isAbandoned()) {
        continue;
      }
      if (request.opcode() == Opcode.READ || request.opcode() == Opcode.WRITE) {
        // fuse_read_in and fuse_write_in begin alike.
        long offset = request.body().getLong(8);
        long end = LongMath.saturatedAdd(offset, request.body().getInt(16) + pageBytes - 1L);
        held.add(Range.closedOpen(offset - offset % pageBytes, end - end % pageBytes));
      } else if (request.opcode() == Opcode.SETATTR
          && (request.body().getInt(0) & FATTR_SIZE) != 0) {
        // No page is written back during a truncation.
        held.add(Range.all());
      }
    }
    return held;
  }

  /** As {@link KernelChannel#watch}. */
  synchronized void watchDeferred(long unique, int pid, Runnable release) {
    deferred.put(
        unique, new Running(release, unique, Opcode.SETLKW, pid, System.nanoTime(), new Caller()));
  }

  synchronized void endDeferred(long unique) {
    deferred.remove(unique);
  }

  /** Responds with EIO to all requests, now and from now on. */
  synchronized void failAll() {
    isFailed = true;
    all.forEach(request -> request.abandon(Errno.EIO));
    notifyAll();
  }

  /** The caller of a request has received a signal. */
  synchronized void interrupt(long unique) {
    interrupted.add(unique);
    checkNow.release();
  }

  /** Abandons requests until the calling thread is interrupted. */
  void watch() {
    watch(() -> {});
  }

  /** Like the other {@code watch}, and runs a task after each check. */
  void watch(Runnable task) {
    try {
      while (true) {
        var _ = checkNow.tryAcquire(CHECK_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
        checkNow.drainPermits();
        snapshot().stream().filter(this::shouldAbandon).forEach(this::abandon);
        interruptedDeferred().stream()
            .filter(this::shouldAbandon)
            .forEach(one -> one.release().run());
        task.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized List<Running> snapshot() {
    return List.copyOf(running.values());
  }

  /** Locks are awaited for hours, so {@code /proc} is read only for callers that got a signal. */
  private synchronized List<Running> interruptedDeferred() {
    return interrupted.stream().filter(deferred::containsKey).map(deferred::get).toList();
  }

  private boolean shouldAbandon(Running one) {
    boolean isStuck = isStalled.getAsBoolean() || one.caller().isOverdue();
    if (one.pid() == 0) {
      return isStuck && isInterrupted(one.unique());
    }
    // The kernel sends no FUSE_INTERRUPT for read-ahead and direct I/O, so /proc alone decides.
    if (isStuck && Callers.gotControlC(one.pid())) {
      return true;
    }
    return (isStuck || System.nanoTime() - one.beganNanos() > GRACE.toNanos())
        && (one.opcode() == Opcode.FLUSH
            ? Callers.isKilled(one.pid())
            : Callers.isEnding(one.pid()));
  }

  synchronized boolean isInterrupted(long unique) {
    return interrupted.contains(unique);
  }

  private synchronized void abandon(Running one) {
    if (running.remove(one.unique()) == null) {
      return;
    }
    if (Opcode.isChange(one.opcode()) || one.opcode() == Opcode.FLUSH) {
      abandonedChanges.add(one.unique());
    }
    one.release().run();
    notifyAll();
  }
}
