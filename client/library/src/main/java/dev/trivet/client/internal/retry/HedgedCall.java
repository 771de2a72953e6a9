package dev.trivet.client.internal.retry;

import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.errors.Effect;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A hedged, idempotent call. If there is no response by half the deadline, the request is also sent
 * to a second node. The first call is not cancelled, and the first response wins.
 */
final class HedgedCall<A> {
  private final CompletableFuture<A> result = new CompletableFuture<>();
  private final Runnable forgetLeader;
  private final Function<Duration, CompletableFuture<A>> call;

  /** Guarded by this object, like the next field. */
  private int underWay;

  private @Nullable TrivetException unknown;

  private HedgedCall(ClientContext clientContext, Function<Duration, CompletableFuture<A>> call) {
    this.forgetLeader = clientContext.hint().forgetLater();
    this.call = call;
  }

  /**
   * Starts the call.
   *
   * @param call makes the call, with retries, within the given time; fails with {@link
   *     TrivetException}
   */
  static <A> CompletableFuture<A> start(
      ClientContext clientContext, Duration limit, Function<Duration, CompletableFuture<A>> call) {
    HedgedCall<A> hedgedCall = new HedgedCall<>(clientContext, call);
    hedgedCall.send(limit);
    if (!hedgedCall.result.isDone()) {
      Duration half = limit.dividedBy(2);
      Future<?> second =
          clientContext.later(() -> hedgedCall.sendToAnotherNode(half), half.toMillis());
      if (second != null) {
        var _ = hedgedCall.result.whenComplete((_, _) -> second.cancel(false));
      }
    }
    return hedgedCall.result;
  }

  private void sendToAnotherNode(Duration limit) {
    if (!result.isDone()) {
      forgetLeader.run();
      send(limit);
    }
  }

  private void send(Duration limit) {
    synchronized (this) {
      underWay++;
    }
    CompletableFuture<A> response = call.apply(limit);
    var _ = result.whenComplete((_, _) -> response.cancel(false));
    var _ =
        response.whenComplete((value, failure) -> {
          if (failure == null) {
            result.complete(value);
          } else {
            failed(failure);
          }
        });
  }

  /** Fails at once only on a definite error. Otherwise the other call may still succeed. */
  private void failed(Throwable failure) {
    Throwable reported = failure;
    synchronized (this) {
      underWay--;
      if (failure instanceof TrivetException error && error.code().isTransient()) {
        if (error.code().effect() == Effect.UNKNOWN) {
          unknown = error;
        }
        if (underWay > 0) {
          return;
        }
        reported = unknown == null ? error : unknown;
      }
    }
    result.completeExceptionally(reported);
  }
}
