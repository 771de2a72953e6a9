package dev.trivet.api.edge;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Fails futures that do not complete in time, up to a quarter of a second late. Unlike {@link
 * CompletableFuture#orTimeout}, it does not wake a thread for each future, which would cost as much
 * as many of the calls.
 *
 * <p>Thread-safe. The nodes of a process share one, and each checks it with a duty.
 */
final class TimeLimit {
  private static final Duration LOOK = Duration.ofMillis(250);

  private final long limitNanos;
  private final ConcurrentLinkedQueue<Waiting> waiting = new ConcurrentLinkedQueue<>();

  private final Set<Duty> duties = ConcurrentHashMap.newKeySet();

  private record Waiting(CompletableFuture<?> future, long sinceNanos) {}

  TimeLimit(Duration limit) {
    limitNanos = limit.toNanos();
  }

  /** Starts a duty, and returns what ends it. */
  Runnable start(DutyRunner runner) {
    Duty duty = Duty.named("call-timeouts", Schedule.timeCritical(LOOK)).running(this::failOverdue);
    duties.add(runner.start(duty));
    return () -> {
      duties.remove(duty);
      duty.close();
    };
  }

  /** Fails the future with a {@link TimeoutException} if it is not done in time. */
  <T> CompletableFuture<T> limit(CompletableFuture<T> future) {
    if (duties.isEmpty()) {
      // A service that is used without a node.
      return future.orTimeout(limitNanos, TimeUnit.NANOSECONDS);
    }
    if (!future.isDone()) {
      waiting.add(new Waiting(future, System.nanoTime()));
    }
    return future;
  }

  private void failOverdue() {
    long oldest = System.nanoTime() - limitNanos;
    waiting.removeIf(each -> each.future().isDone() || isFailed(each, oldest));
  }

  private static boolean isFailed(Waiting each, long oldest) {
    if (each.sinceNanos() - oldest > 0) {
      return false;
    }
    var _ = each.future().completeExceptionally(new TimeoutException());
    return true;
  }
}
