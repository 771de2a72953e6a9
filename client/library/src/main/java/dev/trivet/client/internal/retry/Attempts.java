package dev.trivet.client.internal.retry;

import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.rpc.ClientContext;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Makes unary calls, and retries them within one deadline where that cannot apply anything twice.
 *
 * <ul>
 *   <li>A read is retried whenever no node responded, and a slow attempt is hedged ({@link
 *       HedgedCall}) unless the read is heavy.
 *   <li>A write is retried only if a node reported that nothing was applied, or the request was
 *       never sent.
 *   <li>An idempotent write is treated like a read.
 *   <li>A write with a request id ({@code RequestNumbers}) is also retried when its outcome is
 *       unknown, and hedged when it is slow, if the nodes are known to deduplicate it.
 * </ul>
 *
 * <p>Futures fail with {@link dev.trivet.errors.TrivetException}, and cancelling one cancels its
 * call. Thread-safe.
 */
public final class Attempts {
  private final ClientContext clientContext;
  private final Duration limit;

  public Attempts(ClientContext clientContext, Duration limit) {
    this.clientContext = clientContext;
    this.limit = limit;
  }

  public <Q, A> CompletableFuture<A> startRead(MethodDescriptor<Q, A> method, Q request) {
    return startRepeatable(method, request, false);
  }

  /**
   * For a read that may need the entire timeout. It goes to another node only after a failure,
   * because hedging would duplicate the work.
   */
  public <Q, A> CompletableFuture<A> startHeavyRead(MethodDescriptor<Q, A> method, Q request) {
    RetryPolicy retryPolicy = new RetryPolicy(limit, false);
    return new Attempt<>(clientContext, method, request, false, retryPolicy, retryPolicy::deadline)
        .start();
  }

  /** For a write that does no harm when it is applied twice. */
  public <Q, A> CompletableFuture<A> startRepeatableWrite(
      MethodDescriptor<Q, A> method, Q request) {
    return startRepeatable(method, request, true);
  }

  private <Q, A> CompletableFuture<A> startRepeatable(
      MethodDescriptor<Q, A> method, Q request, boolean isWrite) {
    return HedgedCall.start(
        clientContext,
        limit,
        left -> {
          RetryPolicy retryPolicy = new RetryPolicy(left, false);
          return new Attempt<>(
                  clientContext, method, request, isWrite, retryPolicy, retryPolicy::deadline)
              .start();
        });
  }

  public <Q, A> CompletableFuture<A> startWrite(MethodDescriptor<Q, A> method, Q request) {
    RetryPolicy retryPolicy = new RetryPolicy(limit, true);
    return new Attempt<>(clientContext, method, request, true, retryPolicy, retryPolicy::deadline)
        .start();
  }

  /**
   * For a write whose response takes a long time.
   *
   * @param responseTimeout the timeout for the response; a request that is rejected or reaches no
   *     node is retried no longer than any other call
   */
  public <Q, A> CompletableFuture<A> startWrite(
      MethodDescriptor<Q, A> method, Q request, Duration responseTimeout) {
    RetryPolicy retryPolicy = new RetryPolicy(limit, true);
    Supplier<Deadline> attemptEnd =
        () -> Deadline.after(responseTimeout.toNanos(), TimeUnit.NANOSECONDS);
    return new Attempt<>(clientContext, method, request, true, retryPolicy, attemptEnd).start();
  }

  /** For methods that are a single log command, which nodes deduplicate by request id. */
  public <Q, A> CompletableFuture<A> startNumbered(MethodDescriptor<Q, A> method, Q request) {
    return new IdempotentWrite<>(clientContext, method, request, limit).start();
  }

  public <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
    return Blocking.on(startRead(method, request));
  }

  public <Q, A> A writeOnce(MethodDescriptor<Q, A> method, Q request) {
    return Blocking.on(startNumbered(method, request));
  }

  /** For a write that may be retried only while it is certain that it was not applied. */
  public <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
    return Blocking.on(startWrite(method, request));
  }

  /** For a write that does no harm when it is applied twice. */
  public <Q, A> A writeIdempotent(MethodDescriptor<Q, A> method, Q request) {
    return Blocking.on(startRepeatableWrite(method, request));
  }
}
