package dev.trivet.replicate.propose;

import io.grpc.stub.StreamObserver;

/** Serializes responses to a stream from any thread, and drops those that come after its end. */
public final class StreamResponses<T> {
  private final StreamObserver<T> caller;
  private boolean isOver;

  public StreamResponses(StreamObserver<T> caller) {
    this.caller = caller;
  }

  public synchronized void send(T response) {
    if (!isOver) {
      caller.onNext(response);
    }
  }

  /** Ends the stream because of a failure here. */
  public synchronized void fail(Throwable failure) {
    if (!isOver) {
      isOver = true;
      caller.onError(failure);
    }
  }

  /** Ends the stream after the caller's last message. */
  public synchronized void complete() {
    if (!isOver) {
      isOver = true;
      caller.onCompleted();
    }
  }

  /** Drops all further responses, because the caller has disconnected. */
  public synchronized void drop() {
    isOver = true;
  }
}
