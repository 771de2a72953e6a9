package dev.trivet.client.internal.retry;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.rpc.CancelledCalls;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.internal.rpc.OneCall;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.log.RequestId;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A write that can be retried even if it may have been applied, because nodes deduplicate it by its
 * request id.
 *
 * <p>One sender makes sequential attempts. If an attempt has no response by half the deadline, a
 * second sender starts. The first attempt is not cancelled: a large response goes only to it, while
 * a repeated request gets ANSWER_FORGOTTEN.
 *
 * <p>Invariant: once {@code mayBeApplied} is set, the write fails only with a node's response to
 * this very id, or with OUTCOME_UNKNOWN, and never with an error that means "not applied".
 *
 * <p>Thread-safe. A new id is taken only while there is a single sender, by that sender.
 */
final class IdempotentWrite<Q, A> {
  private static final RangeRequest PROBE =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFrom(new byte[1]))
          .setSerializable(true)
          .setKeysOnly(true)
          .build();

  private final ClientContext clientContext;
  private final MethodDescriptor<Q, A> method;
  private final Q request;
  private final Duration limit;

  /** Guarded by this object, like the three fields after the next. */
  private final RetryPolicy retryPolicy;

  private final CompletableFuture<A> result = new CompletableFuture<>();

  /** The number of senders that have not failed. */
  private int senders = 1;

  /** Whether the first sender is waiting for a response, and not backing off. */
  private boolean isSent;

  /** The error of a node that applied the write but did not cache its response. */
  private @Nullable TrivetException applied;

  private volatile @Nullable RequestId id;
  private volatile boolean mayBeApplied;
  private volatile boolean isRenewed;
  private volatile boolean isSentTwice;

  IdempotentWrite(
      ClientContext clientContext, MethodDescriptor<Q, A> method, Q request, Duration limit) {
    this.clientContext = clientContext;
    this.method = method;
    this.request = request;
    this.limit = limit;
    this.retryPolicy = new RetryPolicy(limit, true);
  }

  CompletableFuture<A> start() {
    id = clientContext.numbers().take();
    Future<?> half = clientContext.later(this::sendProbe, limit.toMillis() / 2);
    var _ =
        result.whenComplete((_, _) -> {
          if (half != null) {
            half.cancel(false);
          }
          RequestId last = id;
          if (last != null) {
            clientContext.numbers().release(last);
          }
        });
    send();
    return result;
  }

  private void send() {
    if (result.isDone()) {
      return;
    }
    RequestId number = id;
    setSent(true);
    var call =
        OneCall.start(
            clientContext,
            method,
            request,
            true,
            retryPolicy.deadline(),
            number == null ? null : number.toByteString(),
            response -> {
              if (number != null && clientContext.promise().isGiven()) {
                clientContext.numbers().completed(number);
              }
              result.complete(response);
            },
            error -> failed(number, error));
    var _ =
        result.whenComplete((_, _) -> {
          if (isSentTwice || result.isCancelled()) {
            call.cancel("the response is no longer needed", null);
          }
        });
  }

  private synchronized void setSent(boolean sent) {
    isSent = sent;
  }

  /** Starts the second sender, after half of the timeout. */
  private void sendProbe() {
    if (canBeSentTwice()) {
      clientContext.hint().forget();
      whenSafe(this::sendBeside, () -> {});
    }
  }

  private synchronized boolean canBeSentTwice() {
    return isSent && id != null;
  }

  private void sendBeside() {
    synchronized (this) {
      if (!canBeSentTwice()) {
        // The first attempt has failed meanwhile, and is being retried.
        return;
      }
      senders++;
    }
    isSentTwice = true;
    clientContext.hint().forget();
    send();
  }

  private synchronized boolean isAlone() {
    return senders == 1;
  }

  private void failed(@Nullable RequestId number, TrivetException error) {
    if (result.isDone()) {
      return;
    }
    setSent(false);
    if (error.code() == ErrorCode.REQUEST_FORGOTTEN
        && !mayBeApplied
        && number != null
        && isAlone()) {
      // Nothing was applied, so retry as a new request with a new client id.
      clientContext.numbers().forgotten(number);
      renumber(number);
      again(ErrorCode.UNREACHABLE, error);
      return;
    }
    switch (error.code().effect()) {
      case UNKNOWN -> {
        mayBeApplied = true;
        if (number == null || retryPolicy.deadline().isExpired()) {
          fail(error);
        } else {
          whenSafe(() -> again(ErrorCode.UNREACHABLE, error), () -> fail(error));
        }
      }
      case UNAUTHENTICATED -> rejected(number, error);
      case NOT_APPLIED -> again(error.code(), error);
      case REJECTED, BLOCKED, FAILED -> fail(error);
    }
  }

  /**
   * Handles a rejected token. That attempt applied nothing, so it is retried once with a new token.
   */
  private void rejected(@Nullable RequestId number, TrivetException error) {
    if (isRenewed || !clientContext.tokens().areRejectedBy(error.code())) {
      fail(error);
      return;
    }
    isRenewed = true;
    if (number != null && !mayBeApplied && isAlone()) {
      // Nodes may keep returning the cached rejection for the old id.
      renumber(number);
    }
    again(ErrorCode.UNREACHABLE, error);
  }

  private void renumber(RequestId old) {
    clientContext.numbers().release(old);
    RequestId next = clientContext.numbers().take();
    id = next;
    // The write has ended meanwhile, so nothing else would release the id.
    if (next != null && result.isDone()) {
      clientContext.numbers().release(next);
    }
  }

  private void again(ErrorCode reason, TrivetException error) {
    if (!later(reason, this::send)) {
      fail(error);
    }
  }

  /** Schedules the next step after a backoff. Returns false if it will not run. */
  private boolean later(ErrorCode reason, Runnable next) {
    OptionalLong pause;
    synchronized (this) {
      pause = retryPolicy.pauseMillis(reason);
    }
    return pause.isPresent() && clientContext.later(next, pause.getAsLong()) != null;
  }

  /**
   * Branches on whether the nodes deduplicate requests. Before the first response the kind of
   * server is unknown, so it is probed.
   */
  private void whenSafe(Runnable safe, Runnable unsafe) {
    if (clientContext.promise().isGiven()) {
      safe.run();
      return;
    }
    Runnable onResponse = () -> (clientContext.promise().isGiven() ? safe : unsafe).run();
    var call =
        OneCall.start(
            clientContext,
            KVGrpc.getRangeMethod(),
            PROBE,
            false,
            retryPolicy.soon(),
            RequestId.getDefaultInstance().toByteString(),
            _ -> onResponse.run(),
            error -> {
              // A permission error is also a response, and shows whether the server deduplicates.
              if (clientContext.promise().isGiven()
                  || error.code() == ErrorCode.PERMISSION_DENIED) {
                onResponse.run();
              } else if (result.isDone()
                  || !later(ErrorCode.UNREACHABLE, () -> whenSafe(safe, unsafe))) {
                unsafe.run();
              }
            });
    CancelledCalls.follow(result, call);
  }

  /** Ends one sender. The write fails when the last one ends, or on a definite error. */
  private void fail(TrivetException error) {
    TrivetException reported = error;
    synchronized (this) {
      senders--;
      if (error.code() == ErrorCode.ANSWER_FORGOTTEN) {
        applied = error;
      }
      if (error.code().effect() != Effect.REJECTED) {
        if (senders > 0) {
          return;
        }
        reported = applied == null ? withoutResponse(error) : applied;
      }
    }
    result.completeExceptionally(reported);
  }

  private TrivetException withoutResponse(TrivetException last) {
    return mayBeApplied && last.code() != ErrorCode.OUTCOME_UNKNOWN
        ? ErrorCode.OUTCOME_UNKNOWN.exception(
            "the request may have been applied; a retry failed with: " + last.getMessage(), last)
        : last;
  }
}
