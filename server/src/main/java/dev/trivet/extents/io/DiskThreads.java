package dev.trivet.extents.io;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/**
 * Runs a limited number of disk operations at once, on platform threads; further callers wait. A
 * virtual thread would keep its carrier during file I/O, so that two slow reads would stall every
 * request on two cores. Thread-safe.
 *
 * <p>Extent files are opened, synced and written in bulk here. Reads stay on their thread, because
 * a switch for each piece slows large downloads.
 */
public final class DiskThreads {
  /** Bounded by the limits of the instances. Idle threads end after a minute. */
  private static final Executor THREADS =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("disk-", 0).daemon().factory());

  private final Semaphore permits;

  /** A disk operation with a result. */
  @FunctionalInterface
  public interface Work<T> {
    T run() throws IOException;
  }

  /** A disk operation without a result. */
  @FunctionalInterface
  public interface Task {
    void run() throws IOException;
  }

  /** An operation that runs in the background. */
  public static final class Pending {
    /** One that has succeeded. */
    public static final Pending NONE = new Pending(CompletableFuture.completedFuture(true));

    private final CompletableFuture<?> result;

    private Pending(CompletableFuture<?> result) {
      this.result = result;
    }

    /** Waits uninterruptibly, and throws what the operation threw. */
    public void await() throws IOException {
      var _ = join(result);
    }

    /** Waits uninterruptibly for an operation whose outcome no longer matters. */
    public void awaitEnd() {
      var _ = result.handle((_, _) -> true).join();
    }
  }

  public DiskThreads(int limit) {
    this.permits = new Semaphore(limit, true);
  }

  /** Returns when the work has ended. A platform thread does the work itself. */
  public <T> T call(Work<T> work) throws IOException {
    return Thread.currentThread().isVirtual() ? join(submit(work)) : callInPlace(work);
  }

  /** Does the work on the calling thread, for transfers that are cheaper than a thread switch. */
  public <T> T callInPlace(Work<T> work) throws IOException {
    permits.acquireUninterruptibly();
    return runAndRelease(work);
  }

  /** Like {@link #call}. */
  public void run(Task task) throws IOException {
    var _ = call(asWork(task));
  }

  /** Waits only until the limit admits the task. */
  public Pending start(Task task) {
    return new Pending(submit(asWork(task)));
  }

  private <T> CompletableFuture<T> submit(Work<T> work) {
    permits.acquireUninterruptibly();
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return runAndRelease(work);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        THREADS);
  }

  private <T> T runAndRelease(Work<T> work) throws IOException {
    try {
      return work.run();
    } finally {
      permits.release();
    }
  }

  private static Work<Boolean> asWork(Task task) {
    return () -> {
      task.run();
      return true;
    };
  }

  private static <T> T join(CompletableFuture<T> result) throws IOException {
    try {
      return result.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case UncheckedIOException failure -> throw failure.getCause();
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw e;
      }
    }
  }
}
