package dev.trivet.client.internal.rpc;

import io.grpc.ClientCall;
import java.util.concurrent.CompletableFuture;

/** Cancels a call when its future is cancelled. */
public final class CancelledCalls {
  private CancelledCalls() {}

  public static void follow(CompletableFuture<?> result, ClientCall<?, ?> call) {
    var _ =
        result.whenComplete((_, _) -> {
          if (result.isCancelled()) {
            call.cancel("the caller does not wait any more", null);
          }
        });
  }
}
