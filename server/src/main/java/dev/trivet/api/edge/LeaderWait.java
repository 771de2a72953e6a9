package dev.trivet.api.edge;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Retries requests to the leader for clients that do not retry, such as etcd's. While there is no
 * leader, or this node's view is outdated, a request waits up to three seconds for the next one.
 *
 * <p>Limits: there are 1,000 slots, and a write takes one more per 64 KiB. A request that finds no
 * slot fails at once.
 */
public final class LeaderWait {
  /** Longer than an election, and short enough to try another node afterwards. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * Retries are frequent for this long, the duration of a leadership transfer, so that they do not
   * double it.
   */
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final Executor AFTER_A_MOMENT =
      CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS);
  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  /** The errors that mean that nothing was appended. */
  private static final Set<ErrorCode> BEFORE_A_WRITE =
      Set.of(ErrorCode.NOT_LEADER, ErrorCode.NO_LEADER);

  /** A read may also be retried when there was no response. */
  private static final Set<ErrorCode> OF_A_READ =
      Set.of(ErrorCode.NOT_LEADER, ErrorCode.NO_LEADER, ErrorCode.UNREACHABLE);

  private static final int PLACES = 1_000;
  private static final int PLACE_BYTES = 64 << 10;

  private final Semaphore places = new Semaphore(PLACES);
  private final AtomicLong failedWrites = new AtomicLong();

  /** The number of proposals that failed permanently, excluding rejections by the state machine. */
  public long failedWrites() {
    return failedWrites.get();
  }

  /**
   * Runs a write, and retries it only after failures that are known to have changed nothing.
   *
   * @param bytes the memory that the step holds
   */
  <T> CompletableFuture<T> write(int bytes, Supplier<CompletableFuture<T>> step) {
    return patiently(1 + bytes / PLACE_BYTES, step, BEFORE_A_WRITE);
  }

  /** Runs a read, with retries. */
  public <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> step) {
    return patiently(1, step, OF_A_READ);
  }

  private <T> CompletableFuture<T> patiently(
      int needed, Supplier<CompletableFuture<T>> step, Set<ErrorCode> passing) {
    CompletableFuture<T> result = new CompletableFuture<>();
    long begin = System.nanoTime();
    var _ =
        step.get()
            .whenComplete((value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else if (isAmong(passing, failure) && places.tryAcquire(needed)) {
                var _ = result.whenComplete((_, _) -> places.release(needed));
                again(step, passing, begin, result);
              } else {
                fail(result, passing, failure);
              }
            });
    return result;
  }

  private <T> void again(
      Supplier<CompletableFuture<T>> step,
      Set<ErrorCode> passing,
      long begin,
      CompletableFuture<T> result) {
    Executor later = System.nanoTime() - begin < SOON_NANOS ? AFTER_A_MOMENT : AFTER_A_PAUSE;
    later.execute(() -> {
      if (result.isDone()) {
        return;
      }
      var _ =
          step.get()
              .whenComplete((value, failure) -> {
                if (failure == null) {
                  result.complete(value);
                } else if (isAmong(passing, failure) && System.nanoTime() - begin < TIMEOUT_NANOS) {
                  again(step, passing, begin, result);
                } else {
                  fail(result, passing, ofTheCluster(passing, failure));
                }
              });
    });
  }

  private void fail(CompletableFuture<?> result, Set<ErrorCode> passing, Throwable failure) {
    if (passing.equals(BEFORE_A_WRITE)) {
      failedWrites.incrementAndGet();
    }
    result.completeExceptionally(failure);
  }

  /**
   * Reports NO_LEADER: a client that cannot try another node needs the cluster's state, not one
   * node's.
   */
  private static Throwable ofTheCluster(Set<ErrorCode> passing, Throwable failure) {
    return isAmong(passing, failure)
        ? ErrorCode.NO_LEADER.exception(ErrorCode.NO_LEADER.text(), failure)
        : failure;
  }

  private static boolean isAmong(Set<ErrorCode> codes, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof TrivetException known && codes.contains(known.code());
  }
}
