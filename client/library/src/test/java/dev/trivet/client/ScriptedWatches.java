package dev.trivet.client;

import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A watch service that follows a test's script, with one part for each stream. */
final class ScriptedWatches extends WatchGrpc.WatchImplBase {
  /** The node's behavior on one stream after it receives a watch request. */
  interface Part {
    void play(WatchCreateRequest request, StreamObserver<WatchResponse> answers);
  }

  private final Queue<Part> script;
  private final List<WatchCreateRequest> asked = new CopyOnWriteArrayList<>();
  private final AtomicInteger cancelled = new AtomicInteger();

  ScriptedWatches(Part... script) {
    this.script = new ConcurrentLinkedQueue<>(List.of(script));
  }

  /** Changes of one revision that all have the same key. */
  static WatchResponse events(long revision, String... values) {
    WatchResponse.Builder response = progress(revision).toBuilder();
    for (String value : values) {
      response.addEvents(
          Event.newBuilder()
              .setKv(
                  KeyValue.newBuilder()
                      .setKey(Texts.bytes("k"))
                      .setValue(Texts.bytes(value))
                      .setModRevision(revision)));
    }
    return response.build();
  }

  /** The same when the revision goes on in the next message. */
  static WatchResponse fragment(long revision, String... values) {
    return events(revision, values).toBuilder().setFragment(true).build();
  }

  static WatchResponse progress(long revision) {
    return WatchResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
        .build();
  }

  /** The first request of each stream. */
  List<WatchCreateRequest> asked() {
    return List.copyOf(asked);
  }

  /** How many streams the client has ended. */
  int cancelled() {
    return cancelled.get();
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
    ((ServerCallStreamObserver<WatchResponse>) answers)
        .setOnCancelHandler(cancelled::incrementAndGet);
    return new StreamObserver<>() {
      @Override
      public void onNext(WatchRequest request) {
        asked.add(request.getCreateRequest());
        Part next = script.poll();
        if (next != null) {
          next.play(request.getCreateRequest(), answers);
        }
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
