package dev.trivet.bench;

import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;

/** A watch service that delivers each put to all watchers except the first few. */
final class ScriptedWatches extends WatchGrpc.WatchImplBase {
  private final int untold;

  /** By watch id. This object's lock guards it and the responses to the watchers. */
  private final List<StreamObserver<WatchResponse>> watchers = new ArrayList<>();

  ScriptedWatches(int untold) {
    this.untold = untold;
  }

  synchronized void tell(PutRequest put) {
    KeyValue pair = KeyValue.newBuilder().setKey(put.getKey()).setValue(put.getValue()).build();
    for (int id = untold; id < watchers.size(); id++) {
      watchers
          .get(id)
          .onNext(
              WatchResponse.newBuilder()
                  .setWatchId(id)
                  .addEvents(Event.newBuilder().setKv(pair))
                  .build());
    }
  }

  private synchronized void create(StreamObserver<WatchResponse> answers) {
    answers.onNext(WatchResponse.newBuilder().setWatchId(watchers.size()).setCreated(true).build());
    watchers.add(answers);
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
    // Without a handler, telling a watcher that has gone would throw.
    ((ServerCallStreamObserver<WatchResponse>) answers).setOnCancelHandler(() -> {});
    return new StreamObserver<>() {
      @Override
      public void onNext(WatchRequest request) {
        create(answers);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        answers.onCompleted();
      }
    };
  }
}
