package dev.trivet.client.internal.retry;

import dev.trivet.client.internal.rpc.CancelledCalls;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.internal.rpc.OneCall;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Retries a read, or a write without a request id, until it succeeds or must not be retried.
 * Attempts are sequential, so one thread at a time uses the fields.
 */
final class Attempt<Q, A> {
  private final ClientContext clientContext;
  private final MethodDescriptor<Q, A> method;
  private final Q request;
  private final boolean isWrite;
  private final RetryPolicy retryPolicy;
  private final Supplier<Deadline> attemptEnd;
  private final CompletableFuture<A> result = new CompletableFuture<>();

  /** The error of an earlier attempt that may have been applied; null if there was none. */
  private @Nullable TrivetException unknown;

  /** Why an earlier attempt reached no node. The last one may have had no time to find out. */
  private @Nullable TrivetException unreachable;

  /**
   * @param isWrite whether a lost response leaves the outcome unknown
   * @param attemptEnd supplies the deadline for an attempt that starts now
   */
  Attempt(
      ClientContext clientContext,
      MethodDescriptor<Q, A> method,
      Q request,
      boolean isWrite,
      RetryPolicy retryPolicy,
      Supplier<Deadline> attemptEnd) {
    this.clientContext = clientContext;
    this.method = method;
    this.request = request;
    this.isWrite = isWrite;
    this.retryPolicy = retryPolicy;
    this.attemptEnd = attemptEnd;
  }

  CompletableFuture<A> start() {
    send();
    return result;
  }

  private void send() {
    if (result.isDone()) {
      return;
    }
    var call =
        OneCall.start(
            clientContext,
            method,
            request,
            isWrite,
            attemptEnd.get(),
            null,
            result::complete,
            this::failed);
    CancelledCalls.follow(result, call);
  }

  private void failed(TrivetException error) {
    if (isWrite && isWithoutResponse(error)) {
      unknown = error;
    }
    if (error.code() == ErrorCode.UNREACHABLE && !OneCall.hasTimedOutUnsent(error)) {
      unreachable = error;
    }
    OptionalLong pause = retryPolicy.pauseMillis(error.code());
    if (pause.isEmpty() || clientContext.later(this::send, pause.getAsLong()) == null) {
      result.completeExceptionally(reported(error));
    }
  }

  private TrivetException reported(TrivetException last) {
    if (unknown != null && retryPolicy.isWorthRepeating(last.code())) {
      return unknown;
    }
    if (unreachable != null && OneCall.hasTimedOutUnsent(last)) {
      return unreachable;
    }
    return !isWrite && isWithoutResponse(last)
        ? ErrorCode.UNREACHABLE.exception("no node responded: " + last.getMessage(), last)
        : last;
  }

  private static boolean isWithoutResponse(TrivetException error) {
    return error.code().effect() == Effect.UNKNOWN;
  }
}
