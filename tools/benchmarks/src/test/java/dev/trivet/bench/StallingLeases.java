package dev.trivet.bench;

import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LeaseRevokeResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * A lease service that stalls after the first renewal, and otherwise responds immediately. It
 * serves one stream. This object's lock guards all fields and the stream's responses.
 */
final class StallingLeases extends LeaseGrpc.LeaseImplBase {
  private final Executor afterTheStall;
  private final List<Long> waiting = new ArrayList<>();
  private boolean isStalled = true;
  private int askedMeanwhile;

  StallingLeases(Duration stall) {
    this.afterTheStall = CompletableFuture.delayedExecutor(stall.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The number of renewals received before the first response, including the first renewal. */
  synchronized int askedMeanwhile() {
    return askedMeanwhile;
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
    answer.onNext(LeaseGrantResponse.newBuilder().setID(request.getID()).setTTL(60).build());
    answer.onCompleted();
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> answer) {
    answer.onNext(LeaseRevokeResponse.getDefaultInstance());
    answer.onCompleted();
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> answers) {
    // Without a handler, responding to a cancelled call would throw.
    ((ServerCallStreamObserver<LeaseKeepAliveResponse>) answers).setOnCancelHandler(() -> {});
    return new StreamObserver<>() {
      @Override
      public void onNext(LeaseKeepAliveRequest request) {
        renew(request.getID(), answers);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        answers.onCompleted();
      }
    };
  }

  private synchronized void renew(long id, StreamObserver<LeaseKeepAliveResponse> answers) {
    if (!isStalled) {
      answer(id, answers);
      return;
    }
    waiting.add(id);
    if (waiting.size() == 1) {
      afterTheStall.execute(() -> goOn(answers));
    }
  }

  private synchronized void goOn(StreamObserver<LeaseKeepAliveResponse> answers) {
    isStalled = false;
    askedMeanwhile = waiting.size();
    waiting.forEach(id -> answer(id, answers));
  }

  private static void answer(long id, StreamObserver<LeaseKeepAliveResponse> answers) {
    answers.onNext(LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(60).build());
  }
}
