package dev.trivet.parallel;

import com.google.common.base.Throwables;
import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a limited number of tasks at a time, without a queue. After a failure no further task is
 * begun, and the first failure is thrown once none is running any more. One thread submits and
 * closes.
 */
public final class Workers implements AutoCloseable {
  /** For backups. Each holds up to four copies of a piece, so a small heap gets fewer. */
  public static final int THREADS = Math.clamp(Runtime.getRuntime().maxMemory() / (40 << 20), 2, 6);

  private final ExecutorService threads;
  private final Semaphore slots;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private boolean hasThrown;

  public Workers(int count) {
    this.threads =
        Executors.newFixedThreadPool(
            count, Thread.ofPlatform().name("transfer-", 0).daemon().factory());
    this.slots = new Semaphore(count);
  }

  /** Runs the action for each item, on {@link #THREADS}. An item is taken when one is free. */
  public static <T> void forEach(Iterable<T> items, Consumer<T> action) {
    try (Workers workers = new Workers(THREADS)) {
      Iterator<T> left = items.iterator();
      for (workers.awaitSlot(); left.hasNext(); workers.awaitSlot()) {
        T item = left.next();
        workers.start(() -> action.accept(item));
      }
    }
  }

  /** Waits for a free worker. If an earlier task has thrown, throws that instead. */
  public void submit(Runnable task) {
    awaitSlot();
    start(task);
  }

  private void awaitSlot() {
    try {
      slots.acquire();
    } catch (InterruptedException e) {
      // Closing then interrupts the tasks.
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted", e);
    }
    throwFailure();
  }

  private void start(Runnable task) {
    threads.execute(() -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        failure.compareAndSet(null, e);
      } finally {
        slots.release();
      }
    });
  }

  /** Waits for all tasks, and throws the first failure unless {@link #submit} has. */
  @Override
  public void close() {
    threads.close();
    if (Thread.currentThread().isInterrupted()) {
      // A task that was dropped before it began must not count as done.
      failure.compareAndSet(null, ErrorCode.OUTCOME_UNKNOWN.exception("interrupted"));
    }
    if (!hasThrown) {
      throwFailure();
    }
  }

  private void throwFailure() {
    Throwable first = failure.get();
    if (first != null) {
      hasThrown = true;
      Throwables.throwIfUnchecked(first);
    }
  }

  /** Runs a task at a fixed delay on a daemon thread, until the result is shut down. */
  public static ScheduledExecutorService every(Duration delay, String name, Runnable task) {
    ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name(name).daemon().factory());
    var _ =
        timer.scheduleWithFixedDelay(
            task, delay.toMillis(), delay.toMillis(), TimeUnit.MILLISECONDS);
    return timer;
  }

  /** Throws OUTCOME_UNKNOWN if it is interrupted. */
  public static void sleep(Duration duration) {
    try {
      Thread.sleep(duration);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted", e);
    }
  }
}
