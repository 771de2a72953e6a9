package dev.trivet.api.etcd.coordination;

import com.google.common.util.concurrent.MoreExecutors;
import dev.trivet.common.Conditions;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Event;
import dev.trivet.state.entry.Change.KeysChanged;
import dev.trivet.watch.Interest;
import dev.trivet.watch.Watch;
import dev.trivet.watch.WatchHub;
import dev.trivet.watch.WatchSink;
import io.grpc.Context;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Delivers key changes to a blocking thread, until its call's context ends.
 *
 * <p>Limit: it buffers one batch from the hub (about 1,000 events), and accepts more only when that
 * is consumed. The lock guards all fields, and is held only briefly, so the hub does not stall.
 */
final class KeyEvents implements WatchSink, AutoCloseable {
  private final Context context = Context.current();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Context.CancellationListener listener = _ -> Conditions.signalAll(lock, changed);
  private final Queue<Event> events = new ArrayDeque<>();
  private boolean isBehind;
  private @Nullable TrivetException failure;
  private @Nullable Watch watch;

  private KeyEvents() {}

  /** Watches these keys from a revision on. Must be closed by the thread that opens it. */
  static KeyEvents open(WatchHub hub, Interest wanted, long startRevision) {
    KeyEvents opened = new KeyEvents();
    opened.watch = hub.watch(wanted, startRevision, opened);
    opened.context.addListener(opened.listener, MoreExecutors.directExecutor());
    return opened;
  }

  /**
   * Waits for the next event.
   *
   * @return null if it was compacted; the caller must then read the keys again
   * @throws TrivetException the error that ended the watch or the call; see {@link #requireCaller}
   */
  @Nullable Event next() {
    Event event;
    lock.lock();
    try {
      while (events.isEmpty() && !isBehind) {
        requireCaller(context);
        if (failure != null) {
          throw failure;
        }
        changed.await();
      }
      event = events.poll();
      if (!events.isEmpty() || event == null) {
        return event;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    } finally {
      lock.unlock();
    }
    Watch source = watch;
    if (source != null) {
      source.resume();
    }
    return event;
  }

  /**
   * Throws if this context's call has ended: its cancellation cause, or DEADLINE_EXCEEDED if the
   * client has disconnected.
   */
  static void requireCaller(Context context) {
    if (context.isCancelled()) {
      if (context.cancellationCause() instanceof TrivetException end) {
        throw end;
      }
      throw ErrorCode.DEADLINE_EXCEEDED.exception("the client disconnected");
    }
  }

  @Override
  public boolean isReady() {
    lock.lock();
    try {
      return events.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public boolean wantsPrevious() {
    return false;
  }

  @Override
  public void onEvents(List<KeysChanged> revisions) {
    lock.lock();
    try {
      revisions.forEach(revision -> events.addAll(revision.events()));
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onCompacted(long compactedRevision) {
    lock.lock();
    try {
      isBehind = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onFailed(TrivetException thrown) {
    lock.lock();
    try {
      failure = thrown;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    context.removeListener(listener);
    Watch source = watch;
    if (source != null) {
      source.cancel();
    }
  }
}
