package dev.trivet.replicate.read;

import io.grpc.Context;
import java.util.function.Supplier;

/**
 * Starts an RPC outside the current gRPC context. gRPC would otherwise cancel it with the call that
 * started it, although other callers share it.
 */
final class DetachedRpc {
  private DetachedRpc() {}

  /**
   * @param life the context whose cancellation cancels the call; the root context for none
   */
  static <T> T start(Context life, Supplier<T> call) {
    Context before = life.attach();
    try {
      return call.get();
    } finally {
      life.detach(before);
    }
  }
}
