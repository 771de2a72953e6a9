package dev.trivet.files.callers;

import static com.google.common.base.Preconditions.checkState;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The program behind one call, for the waits that depend on another mount. Such a wait can last for
 * hours, so it must end when the program has left, and its thread must not count as busy.
 *
 * <p>The front end {@linkplain #serve binds} a caller to the thread of the call, and watches it
 * from another one. The file system passes each such wait to {@link #await}. The thread is
 * interrupted only in there, because an interrupt in a commit would fence the session. Thread-safe.
 */
public final class Caller {
  private static final ScopedValue<Caller> CURRENT = ScopedValue.newInstance();

  /** Most waits are only a round trip to the cluster. */
  private static final Duration LONG_WAIT = Duration.ofMillis(100);

  /** A node gives up on a recall after two seconds. Five rounds outlast a dead owner's lease. */
  private static final int OVERDUE_ROUNDS = 5;

  /** A step that ends when its thread is interrupted, and then has changed nothing. */
  public interface Wait<T> {
    T run() throws InterruptedException;
  }

  /** Null unless the call is in {@link #await}. */
  @GuardedBy("this") private @Nullable Thread waiting;

  @GuardedBy("this") private long waitBeganNanos;

  /** How often a node has responded that an owner has not returned an inode yet. */
  @GuardedBy("this") private int recallRounds;

  @GuardedBy("this") private boolean hasLeft;

  /** Runs a call on the current thread, with this as its caller. */
  public void serve(Runnable call) {
    ScopedValue.where(CURRENT, this).run(call);
  }

  /** Like {@link #serve}, for a call with a result. */
  public <T extends @Nullable Object, X extends Exception> T call(ScopedValue.CallableOp<T, X> call)
      throws X {
    return ScopedValue.where(CURRENT, this).call(call);
  }

  /**
   * Runs a wait of the current thread. Waits must not be nested.
   *
   * @throws TrivetException OUTCOME_UNKNOWN if the thread's caller has left, or leaves meanwhile
   */
  public static <T> T await(Wait<T> wait) {
    if (!CURRENT.isBound()) {
      return run(wait);
    }
    Caller caller = CURRENT.get();
    caller.beginWait();
    try {
      return run(wait);
    } catch (TrivetException e) {
      caller.requirePresent();
      throw e;
    } finally {
      caller.endWait();
    }
  }

  private static <T> T run(Wait<T> wait) {
    try {
      return wait.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for other mounts", e);
    }
  }

  /** A node has told the current thread that an owner has not returned an inode yet. */
  public static void recallContinues() {
    if (CURRENT.isBound()) {
      Caller caller = CURRENT.get();
      synchronized (caller) {
        caller.recallRounds++;
      }
    }
  }

  private synchronized void beginWait() {
    checkState(waiting == null, "waits are nested");
    requirePresent();
    waiting = Thread.currentThread();
    waitBeganNanos = System.nanoTime();
  }

  private synchronized void requirePresent() {
    if (hasLeft) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("stopped waiting for another mount");
    }
  }

  private synchronized void endWait() {
    waiting = null;
    recallRounds = 0;
    if (hasLeft) {
      var _ = Thread.interrupted();
    }
  }

  /** Fails the current wait and all later ones. Does not block. */
  public synchronized void leave() {
    hasLeft = true;
    if (waiting != null) {
      waiting.interrupt();
    }
  }

  /** Whether the call is in a wait that has lasted longer than a usual request. */
  public synchronized boolean isWaitingLong() {
    return waiting != null && System.nanoTime() - waitBeganNanos > LONG_WAIT.toNanos();
  }

  /** Whether the call is known to wait for an owner's return. */
  public synchronized boolean isBehindRecall() {
    return recallRounds > 0;
  }

  /** Whether that return has taken about ten seconds, in which the cluster was available. */
  public synchronized boolean isOverdue() {
    return recallRounds >= OVERDUE_ROUNDS;
  }
}
