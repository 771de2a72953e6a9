package dev.trivet.nio.internal.vfs;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.memory.Budget;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a program's calls on platform threads, so that it can stop waiting for them. The core waits
 * through an outage of any length, and an interrupt in a commit would fence the session.
 *
 * <p>A call whose caller has left is abandoned. If it has not begun, it never does. If it has, and
 * may change something, no later change begins until it has ended: otherwise it could overwrite
 * their work. It ends at once if it waits for another mount.
 *
 * <p>A call that waits for another mount for long is <em>set aside</em>, so that another can run in
 * its place. So is any other slow call, with a limit of its own. Thread-safe.
 */
final class Calls {
  private static final Logger LOG = LoggerFactory.getLogger(Calls.class);
  private static final int MAX_RUNNING = 32;
  private static final int MAX_ASIDE = 256;

  /** Each may hold the buffer of a read. */
  private static final int MAX_SLOW = Budget.heapPart(8, 64 << 20) / Handle.MAX_TRANSFER_BYTES;

  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  /** Programs clean up with the interrupt status set, and that works on a local disk. */
  private static final long INTERRUPT_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          Thread.ofPlatform()
              .daemon()
              .inheritInheritableThreadLocals(false)
              .name("trivet-files-", 1)
              .factory());

  enum Kind {
    QUERY,
    CHANGE,
    /** A change that frees something, and so runs even if it is abandoned. */
    RELEASE,
    /**
     * The last commit of a session. An interrupt does not end the wait, as that would lose data.
     */
    LAST_COMMIT
  }

  interface Task<T extends @Nullable Object> {
    T run(BooleanSupplier isAbandoned) throws IOException, InterruptedException;
  }

  /** The queues have at most one call for each waiting thread, open file and lock. */
  @GuardedBy("this") private final SequencedSet<Call<?>> queries = new LinkedHashSet<>();

  @GuardedBy("this") private final SequencedSet<Call<?>> changes = new LinkedHashSet<>();

  /** Each running call is in one of these three. */
  @GuardedBy("this") private final Set<Call<?>> active = new HashSet<>();

  @GuardedBy("this") private final Set<Call<?>> slow = new HashSet<>();

  @GuardedBy("this") private final Set<Call<?>> aside = new HashSet<>();

  /** The running changes that are abandoned. */
  @GuardedBy("this") private int abandonedChanges;

  /**
   * Runs a task and returns its result, or throws what it threw.
   *
   * @param undo frees a result that the caller did not wait for
   * @throws InterruptedIOException after an interrupt, whose status stays set
   * @throws dev.trivet.errors.TrivetException DEADLINE_EXCEEDED after the timeout
   */
  <T extends @Nullable Object> T run(Kind kind, Duration timeout, Task<T> task, Consumer<T> undo)
      throws IOException {
    return run(kind, System.nanoTime(), timeout, task, undo);
  }

  /**
   * Like the other {@code run}, with a timeout that counts from an earlier {@link System#nanoTime}.
   */
  <T extends @Nullable Object> T run(
      Kind kind, long began, Duration timeout, Task<T> task, Consumer<T> undo) throws IOException {
    Call<T> call = new Call<>(kind, task, undo);
    submit(call);
    if (!awaitEnd(call, began, timeout) && abandon(call)) {
      String outcome = kind == Kind.QUERY ? "" : "; the call may still take effect";
      if (kind != Kind.LAST_COMMIT && Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("interrupted while waiting for the cluster" + outcome);
      }
      throw ErrorCode.DEADLINE_EXCEEDED.exception(
          "the cluster did not respond within " + timeout.toMillis() + " ms" + outcome);
    }
    if (call.result.isCompletedExceptionally()) {
      Throwable failure = call.result.exceptionNow();
      Throwables.throwIfInstanceOf(failure, IOException.class);
      Throwables.throwIfUnchecked(failure);
      throw new IOException(failure);
    }
    return call.result.resultNow();
  }

  /** Not with the future's methods, which make a fork-join pool start threads or run other work. */
  private boolean awaitEnd(Call<?> call, long began, Duration timeout) {
    long limit = TimeUnit.NANOSECONDS.convert(timeout);
    boolean isInterrupted = false;
    for (long waited = System.nanoTime() - began; !call.result.isDone() && waited < limit; ) {
      LockSupport.parkNanos(call, Math.min(limit - waited, CHECK_NANOS));
      if (call.waits.isWaitingLong()) {
        maybeSetAside(call);
      } else if (!call.hasStarted) {
        setAsideSlowCalls();
      }
      waited = System.nanoTime() - began;
      if (Thread.interrupted()) {
        isInterrupted = true;
        if (call.kind != Kind.LAST_COMMIT) {
          limit = Math.min(limit, waited + INTERRUPT_GRACE_NANOS);
        }
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    return call.result.isDone();
  }

  /**
   * Beyond the limit, a call keeps its place. It fails only when recalls are overdue, because no
   * file could otherwise be used for as long as they last.
   */
  private synchronized void maybeSetAside(Call<?> call) {
    if (call.result.isDone() || aside.contains(call)) {
      return;
    }
    if (aside.size() < MAX_ASIDE) {
      checkState(active.remove(call) || slow.remove(call));
      aside.add(call);
      startQueued();
    } else if (call.waits.isBehindRecall()
        && aside.stream().anyMatch(each -> each.waits.isOverdue())) {
      call.waits.leave();
    }
  }

  private synchronized void setAsideSlowCalls() {
    long now = System.nanoTime();
    for (Iterator<Call<?>> each = active.iterator(); each.hasNext() && slow.size() < MAX_SLOW; ) {
      Call<?> call = each.next();
      if (now - call.startedNanos >= CHECK_NANOS) {
        each.remove();
        slow.add(call);
      }
    }
    startQueued();
  }

  private synchronized void submit(Call<?> call) {
    queueOf(call).add(call);
    startQueued();
  }

  @GuardedBy("this") private Set<Call<?>> queueOf(Call<?> call) {
    return call.kind == Kind.QUERY ? queries : changes;
  }

  @GuardedBy("this") private void startQueued() {
    while (active.size() < MAX_RUNNING) {
      Call<?> call = oldestStartable();
      if (call == null) {
        return;
      }
      queueOf(call).remove(call);
      THREADS.execute(call);
      call.startedNanos = System.nanoTime();
      call.hasStarted = true;
      active.add(call);
      if (call.isAbandoned) {
        abandonedChanges++;
      }
    }
  }

  @GuardedBy("this") private @Nullable Call<?> oldestStartable() {
    Call<?> query = queries.isEmpty() ? null : queries.getFirst();
    Call<?> change = changes.isEmpty() || abandonedChanges > 0 ? null : changes.getFirst();
    return query == null || (change != null && change.madeNanos - query.madeNanos <= 0)
        ? change
        : query;
  }

  /** Returns false if the call has ended after all. */
  private synchronized boolean abandon(Call<?> call) {
    if (call.result.isDone()) {
      return false;
    }
    call.isAbandoned = true;
    if (call.kind == Kind.QUERY || call.kind == Kind.CHANGE) {
      call.waits.leave();
    }
    if (call.hasStarted) {
      abandonedChanges += call.kind == Kind.QUERY ? 0 : 1;
    } else if (call.kind != Kind.RELEASE) {
      queueOf(call).remove(call);
    }
    return true;
  }

  private synchronized void ended(Call<?> call) {
    checkState(active.remove(call) || slow.remove(call) || aside.remove(call));
    if (call.isAbandoned && call.kind != Kind.QUERY) {
      abandonedChanges--;
    }
    checkState(abandonedChanges >= 0);
    startQueued();
  }

  private final class Call<T extends @Nullable Object> implements Runnable {
    final Kind kind;
    final CompletableFuture<T> result = new CompletableFuture<>();
    final Caller waits = new Caller();
    final long madeNanos = System.nanoTime();

    /** Both are set under the monitor of {@link Calls}. */
    long startedNanos;

    volatile boolean hasStarted;

    /** Set under the monitor of {@link Calls}, and only before the result. */
    volatile boolean isAbandoned;

    private final Thread caller = Thread.currentThread();
    private final Task<T> task;
    private final Consumer<T> undo;

    Call(Kind kind, Task<T> task, Consumer<T> undo) {
      this.kind = kind;
      this.task = task;
      this.undo = undo;
    }

    @Override
    public void run() {
      try {
        T value = waits.call(() -> task.run(() -> isAbandoned));
        synchronized (Calls.this) {
          result.complete(value);
        }
        if (isAbandoned) {
          undo.accept(value);
        }
      } catch (Exception | Error e) {
        result.completeExceptionally(e);
        if (isAbandoned) {
          LOG.debug("an abandoned call failed", e);
        }
      } finally {
        ended(this);
        LockSupport.unpark(caller);
      }
    }
  }
}
