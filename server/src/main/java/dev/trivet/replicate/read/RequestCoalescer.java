package dev.trivet.replicate.read;

import dev.trivet.replicate.propose.RaftFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Shares one request among callers, when its response is valid for everyone who called before it
 * was sent. Callers that arrive while it is in flight share the next round, as do those that an
 * event loop read in one pass. Thread-safe.
 */
public final class RequestCoalescer<T> {
  private final Supplier<CompletableFuture<T>> request;
  private final Executor afterwards;
  private boolean isRunning;

  /** Whether the next round is scheduled. */
  private boolean isCalled;

  /** The callers that joined the next round, in order. */
  private List<CompletableFuture<T>> next = new ArrayList<>();

  /**
   * @param afterwards runs a task once the calling thread, if it is an event loop, has finished
   *     reading requests
   */
  public RequestCoalescer(Supplier<CompletableFuture<T>> request, Executor afterwards) {
    this.request = request;
    this.afterwards = afterwards;
  }

  /** The response to a request that is sent after this call. Callers are completed in order. */
  public CompletableFuture<T> join() {
    CompletableFuture<T> response = new CompletableFuture<>();
    synchronized (this) {
      next.add(response);
      if (isRunning || isCalled) {
        return response;
      }
      isCalled = true;
    }
    afterwards.execute(this::beginNext);
    return response;
  }

  private void begin(List<CompletableFuture<T>> joined) {
    var _ =
        ask()
            .whenComplete((response, failure) -> {
              ended();
              for (CompletableFuture<T> waiting : joined) {
                if (failure == null) {
                  waiting.complete(response);
                } else {
                  waiting.completeExceptionally(RaftFailures.cause(failure));
                }
              }
            });
  }

  private CompletableFuture<T> ask() {
    try {
      return request.get();
    } catch (RuntimeException e) {
      // Rethrowing would leave all later callers waiting for this round to end.
      return CompletableFuture.failedFuture(e);
    }
  }

  private void ended() {
    synchronized (this) {
      isRunning = false;
    }
    beginNext();
  }

  private void beginNext() {
    List<CompletableFuture<T>> joined;
    synchronized (this) {
      isCalled = false;
      if (isRunning || next.isEmpty()) {
        return;
      }
      joined = next;
      next = new ArrayList<>();
      isRunning = true;
    }
    begin(joined);
  }
}
