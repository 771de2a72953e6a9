package dev.trivet.transfer;

import com.google.common.base.Throwables;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Runs a limited number of tasks at a time, without a queue. One thread submits and closes. */
public final class Workers implements AutoCloseable {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore slots;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private boolean hasThrown;

  public Workers(int count) {
    this.slots = new Semaphore(count);
  }

  /** Waits for a free worker. If an earlier task has thrown, throws that instead. */
  public void submit(Runnable task) {
    slots.acquireUninterruptibly();
    throwFailure();
    threads.execute(
        () -> {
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
}
