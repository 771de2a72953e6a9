package dev.trivet.peer;

import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Completes a future with the first message of a call, or with its translated failure. */
public record FirstResponse<A>(CompletableFuture<A> future, UnaryOperator<Throwable> translation)
    implements StreamObserver<A> {
  /** Passes a failure on as it is. */
  public FirstResponse() {
    this(new CompletableFuture<>(), UnaryOperator.identity());
  }

  @Override
  public void onNext(A response) {
    future.complete(response);
  }

  @Override
  public void onError(Throwable failure) {
    future.completeExceptionally(translation.apply(failure));
  }

  @Override
  public void onCompleted() {
    if (!future.isDone()) {
      onError(new IOException("the call ended without a response"));
    }
  }
}
