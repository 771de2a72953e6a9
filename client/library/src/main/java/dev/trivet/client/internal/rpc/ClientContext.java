package dev.trivet.client.internal.rpc;

import dev.trivet.client.internal.routing.LeaderHint;
import io.grpc.Channel;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The resources that all parts of the library share. {@code TrivetClient} owns them.
 *
 * @param channel intercepted by {@link CallRules} and {@link TokenRules}
 * @param timer a single thread for delayed work
 */
public record ClientContext(
    Channel channel,
    ScheduledExecutorService timer,
    RequestNumbers numbers,
    DeduplicationSupport promise,
    LeaderHint hint,
    Tokens tokens) {

  /**
   * Schedules a short task on the timer. Returns null if the client is closed; the task then never
   * runs.
   */
  public @Nullable ScheduledFuture<?> later(Runnable task, long millis) {
    try {
      return timer.schedule(task, millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException _) {
      return null;
    }
  }
}
