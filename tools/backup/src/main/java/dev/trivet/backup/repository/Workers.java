package dev.trivet.backup.repository;

import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Transfers several files at once, which hides the latency of S3 and of fsync. */
public final class Workers {
  /** Each holds up to four copies of a piece in memory, so a small heap gets fewer. */
  static final int THREADS = Math.clamp(Runtime.getRuntime().maxMemory() / (40 << 20), 2, 6);

  private Workers() {}

  /**
   * Runs the action for each item. After a failure no further item is begun, and the first failure
   * is thrown once no action is running any more.
   */
  public static <T> void forEach(Collection<T> items, Consumer<T> action) {
    run(items.iterator(), Math.min(THREADS, items.size()), action);
  }

  /**
   * Like {@link #forEach}, for items that are produced on demand. One thread at a time advances the
   * iterator.
   */
  public static <T> void drain(Iterable<T> items, Consumer<T> action) {
    run(items.iterator(), THREADS, action);
  }

  private static <T> @Nullable T next(
      Iterator<T> left, AtomicReference<@Nullable Throwable> failure) {
    synchronized (left) {
      try {
        return failure.get() == null && left.hasNext() ? left.next() : null;
      } catch (RuntimeException | Error e) {
        // Recorded under the lock, so that no other thread uses the broken iterator.
        failure.compareAndSet(null, e);
        return null;
      }
    }
  }

  private static <T> void run(Iterator<T> left, int threadCount, Consumer<T> action) {
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    Runnable worker =
        () -> {
          try {
            for (T item = next(left, failure); item != null; item = next(left, failure)) {
              action.accept(item);
            }
          } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
          }
        };
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("backup-", 0).daemon().factory())) {
      for (int i = 0; i < threadCount; i++) {
        threads.execute(worker);
      }
    }
    switch (failure.get()) {
      case null -> {}
      case RuntimeException e -> throw e;
      case Throwable e -> throw new IllegalStateException("a transfer failed", e);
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
