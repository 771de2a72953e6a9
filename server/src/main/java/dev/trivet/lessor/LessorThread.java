package dev.trivet.lessor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * How a {@link Lessor} reads the time and waits. A seam for simulations, where one thread runs all
 * nodes.
 *
 * @param nanos a monotonic clock, as {@link System#nanoTime}
 * @param afterAPause runs retries after a short delay
 * @param waits how the duty's thread waits
 */
record LessorThread(LongSupplier nanos, Executor afterAPause, Waits waits) {

  /** Waits for a result. */
  @FunctionalInterface
  interface Waits {
    <T> T get(CompletableFuture<T> result, long seconds)
        throws InterruptedException, ExecutionException, TimeoutException;
  }

  private static final class RealWaits implements Waits {
    @Override
    public <T> T get(CompletableFuture<T> result, long seconds)
        throws InterruptedException, ExecutionException, TimeoutException {
      return result.get(seconds, TimeUnit.SECONDS);
    }
  }

  static LessorThread real() {
    return new LessorThread(
        System::nanoTime,
        CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS),
        new RealWaits());
  }
}
