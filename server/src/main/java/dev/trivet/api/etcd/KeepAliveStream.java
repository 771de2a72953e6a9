package dev.trivet.api.etcd;

import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Statuses;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * One stream of lease renewals. As in etcd, responses are in request order, and an expired lease
 * has a TTL of 0. Clients renew all their leases on one stream, so up to {@value #MAX_UNDER_WAY}
 * renewals are in flight at once. A client that sends more, or does not read its responses, gets
 * backpressure.
 *
 * <p>Requests arrive on the event loop, which never blocks here. Responses are sent by the threads
 * that complete the renewals. The lock guards all fields and the observer.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  private static final int MAX_UNDER_WAY = 256;

  private final LeaseService leases;
  private final Caller caller;
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> observer;
  private final Object lock = new Object();

  /** Renewals without a response yet, in request order. */
  private final Queue<CompletableFuture<LeaseKeepAliveResponse>> underWay = new ArrayDeque<>();

  /** The number of messages to request from the client once it reads again. */
  private int owed;

  private boolean isLast;
  private boolean isOver;

  private KeepAliveStream(
      LeaseService leases,
      Caller caller,
      ServerCallStreamObserver<LeaseKeepAliveResponse> observer) {
    this.leases = leases;
    this.caller = caller;
    this.observer = observer;
  }

  /** Must be called from the gRPC service method, while the call's handlers can still be set. */
  static KeepAliveStream begin(
      LeaseService leases,
      Caller caller,
      LeaderRequirement requirement,
      StreamObserver<LeaseKeepAliveResponse> observer) {
    ServerCallStreamObserver<LeaseKeepAliveResponse> call =
        (ServerCallStreamObserver<LeaseKeepAliveResponse>) observer;
    KeepAliveStream stream = new KeepAliveStream(leases, caller, call);
    // Without a cancel handler, responding to a disconnected client would throw.
    Runnable end = stream::failWithoutLeader;
    call.setOnCancelHandler(() -> {
      stream.leave();
      requirement.forget(end);
    });
    call.setOnCloseHandler(() -> requirement.forget(end));
    requirement.remember(end);
    call.setOnReadyHandler(stream::requestOwed);
    call.disableAutoRequest();
    call.request(MAX_UNDER_WAY);
    return stream;
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    CompletableFuture<LeaseKeepAliveResponse> renewal = leases.renew(request, caller);
    synchronized (lock) {
      underWay.add(renewal);
    }
    var _ = renewal.whenComplete((_, _) -> respondDone());
  }

  private void respondDone() {
    synchronized (lock) {
      while (!isOver && !underWay.isEmpty() && underWay.element().isDone()) {
        CompletableFuture<LeaseKeepAliveResponse> renewal = underWay.remove();
        if (renewal.isCompletedExceptionally()) {
          isOver = true;
          observer.onError(Statuses.of(renewal.exceptionNow()));
          return;
        }
        observer.onNext(renewal.resultNow());
        owed++;
      }
      requestOwed();
      completeAfterLast();
    }
  }

  private void requestOwed() {
    synchronized (lock) {
      if (!isOver && !isLast && owed > 0 && observer.isReady()) {
        observer.request(owed);
        owed = 0;
      }
    }
  }

  private void completeAfterLast() {
    if (isLast && underWay.isEmpty() && !isOver) {
      isOver = true;
      observer.onCompleted();
    }
  }

  /**
   * Fails the stream, so that a client that requires a leader can find another node before its
   * leases expire.
   */
  private void failWithoutLeader() {
    synchronized (lock) {
      if (!isOver) {
        isOver = true;
        observer.onError(Statuses.of(ErrorCode.NO_LEADER.exception()));
      }
    }
  }

  private void leave() {
    synchronized (lock) {
      isOver = true;
    }
  }

  @Override
  public void onError(Throwable thrown) {
    leave();
  }

  /** The client has half-closed the stream. Renewals in flight still get their responses. */
  @Override
  public void onCompleted() {
    synchronized (lock) {
      isLast = true;
      completeAfterLast();
    }
  }
}
