package dev.trivet.replicate.transport;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.PeerErrors;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.replicate.propose.StreamResponses;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * The follower's side of an {@link AppendStream}. It passes the requests to Ratis in order, and
 * responds once their entries are on disk. The first rejected request ends the stream, and the
 * leader falls back to one request at a time.
 *
 * <p>Requests normally run on the thread that reads them. One that may block runs on another
 * thread, and so do those that arrive meanwhile; the leader's window bounds their number.
 */
final class AppendResponses implements StreamObserver<AppendFrame> {
  /** Ratis, behind the guard that delays responses until the term and vote are durable. */
  interface Follower {
    CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
        throws IOException;

    /** The follower's current term. */
    long term() throws IOException;
  }

  private final Follower follower;
  private final Executor blocking;
  private final BooleanSupplier isAwaited;
  private final Consumer<AppendEntriesRequestProto> onRequest;
  private final Runnable onEnd;
  private final StreamResponses<AppendFrame> streamResponses;

  /** Complete once Ratis has every request so far. Confined to the reading thread. */
  private CompletableFuture<Void> handedOver = CompletableFuture.completedFuture(null);

  /**
   * @param blocking runs the requests that may block
   * @param isAwaited whether a reader on this node waits for the next commit
   * @param onRequest called on the reading thread for each request
   * @param onEnd called when the stream ends
   */
  AppendResponses(
      Follower follower,
      Executor blocking,
      BooleanSupplier isAwaited,
      Consumer<AppendEntriesRequestProto> onRequest,
      Runnable onEnd,
      StreamObserver<AppendFrame> leader) {
    this.follower = follower;
    this.isAwaited = isAwaited;
    this.blocking = blocking;
    this.onRequest = onRequest;
    this.onEnd = onEnd;
    this.streamResponses = new StreamResponses<>(leader);
  }

  @Override
  public void onNext(AppendFrame frame) {
    try {
      AppendEntriesRequestProto request =
          AppendEntriesRequestProto.parseFrom(frame.getContent().asReadOnlyByteBuffer());
      onRequest.accept(request);
      if (handedOver.isDone() && !mayBlock(request)) {
        append(request);
      } else {
        handedOver =
            handedOver
                .thenRunAsync(() -> append(request), blocking)
                .whenComplete((_, rejected) -> {
                  if (rejected != null) {
                    respond(null, rejected);
                  }
                });
      }
    } catch (IOException | RuntimeException e) {
      respond(null, e);
    }
  }

  /**
   * Another term costs an fsync. A truncation waits for the disk, and nearly always comes with the
   * configuration that begins a term.
   */
  private boolean mayBlock(AppendEntriesRequestProto request) throws IOException {
    for (LogEntryProto entry : request.getEntriesList()) {
      if (entry.hasConfigurationEntry()) {
        return true;
      }
    }
    return request.getLeaderTerm() != follower.term();
  }

  private void append(AppendEntriesRequestProto request) {
    try {
      var _ = follower.append(request).whenComplete(this::respond);
    } catch (IOException | RuntimeException e) {
      respond(null, e);
    }
  }

  /** Thread-safe, because responses to several requests may complete concurrently. */
  private void respond(@Nullable AppendEntriesReplyProto reply, @Nullable Throwable failure) {
    if (reply == null) {
      streamResponses.fail(
          PeerErrors.toStatus(
              ErrorCode.NO_LEADER.exception("the entries were not taken: " + failure)));
      return;
    }
    streamResponses.send(
        AppendFrame.newBuilder()
            .setContent(UnsafeByteOperations.unsafeWrap(reply.toByteArray()))
            .setIsAwaited(isAwaited.getAsBoolean())
            .build());
  }

  @Override
  public void onError(Throwable gone) {
    streamResponses.drop();
    onEnd.run();
  }

  @Override
  public void onCompleted() {
    streamResponses.complete();
    onEnd.run();
  }
}
