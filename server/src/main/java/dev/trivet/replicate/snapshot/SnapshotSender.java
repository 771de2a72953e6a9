package dev.trivet.replicate.snapshot;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * Sends one snapshot to one follower over the peer port, and blocks until all chunks are
 * acknowledged.
 *
 * <p>Ratis's own sender records a chunk only after sending it, and restarts if the response arrives
 * first, so a snapshot of thousands of chunks never completes. The messages and their handling on
 * the follower are Ratis's.
 *
 * <p>Invariant: each chunk in flight holds one permit of the window.
 */
final class SnapshotSender {
  /** The maximum number of chunks in flight, each of {@code RaftSettings#SNAPSHOT_CHUNK_BYTES}. */
  private static final int WINDOW = 32;

  /** The timeout for the first response. It is short because no snapshot is written meanwhile. */
  private static final Duration FIRST_SILENCE = Duration.ofSeconds(10);

  /** The timeout for later responses. */
  private static final Duration SILENCE = Duration.ofSeconds(60);

  /** The timeout for the last response, which is sent once the follower has synced all files. */
  private static final Duration LAST_SILENCE = Duration.ofMinutes(10);

  private static final long LOOK_MILLIS = 200;

  private final BooleanSupplier isWanted;
  private final Consumer<InstallSnapshotReplyProto> onReply;
  private final Semaphore window = new Semaphore(WINDOW);
  private volatile long lastResponse = System.nanoTime();
  private volatile boolean hasResponded;
  private volatile @Nullable IOException fault;

  /**
   * @param isWanted polled while waiting; false once this node is no longer the leader
   * @param onReply called with each response, on the event loop
   */
  SnapshotSender(BooleanSupplier isWanted, Consumer<InstallSnapshotReplyProto> onReply) {
    this.isWanted = isWanted;
    this.onReply = onReply;
  }

  /**
   * Sends all chunks and returns when the follower has acknowledged the last one. May be called
   * only once.
   *
   * @throws IOException if the follower rejects a chunk or times out, or the transfer is no longer
   *     wanted; the chunks received so far are then useless
   */
  void send(Channel channel, Iterable<InstallSnapshotRequestProto> chunks)
      throws IOException, InterruptedException {
    Responses responses = new Responses();
    // Use the root context, so that the stream is not cancelled with the current call.
    Context.ROOT.run(() -> {
      var _ =
          PeersGrpc.newStub(channel)
              .withExecutor(MoreExecutors.directExecutor())
              .installSnapshot(responses);
    });
    ClientCallStreamObserver<AppendFrame> requests = responses.requests();
    try {
      for (InstallSnapshotRequestProto chunk : chunks) {
        take(1, SILENCE);
        requests.onNext(
            AppendFrame.newBuilder()
                .setContent(UnsafeByteOperations.unsafeWrap(chunk.toByteArray()))
                .build());
      }
      take(WINDOW, LAST_SILENCE);
      requests.onCompleted();
    } catch (IOException | RuntimeException | InterruptedException e) {
      requests.cancel("the snapshot is not sent to its end", e);
      throw e;
    }
  }

  /** Whether the follower has responded at all. */
  boolean hasResponded() {
    return hasResponded;
  }

  private void take(int permits, Duration silence) throws IOException, InterruptedException {
    while (!window.tryAcquire(permits, LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
      throwFault();
      if (!isWanted.getAsBoolean()) {
        throw new IOException("it is not wanted any more");
      }
      Duration limit = hasResponded ? silence : FIRST_SILENCE;
      if (System.nanoTime() - lastResponse > limit.toNanos()) {
        throw new IOException("the follower has not responded for " + limit);
      }
    }
    throwFault();
  }

  private void throwFault() throws IOException {
    IOException known = fault;
    if (known != null) {
      throw known;
    }
  }

  private void onResponse(InstallSnapshotReplyProto reply) {
    lastResponse = System.nanoTime();
    hasResponded = true;
    onReply.accept(reply);
    switch (reply.getResult()) {
      case SUCCESS, IN_PROGRESS, ALREADY_INSTALLED -> window.release();
      case NOT_LEADER,
          CONF_MISMATCH,
          SNAPSHOT_INSTALLED,
          SNAPSHOT_UNAVAILABLE,
          SNAPSHOT_EXPIRED,
          UNRECOGNIZED ->
          fault = new IOException("the follower said " + reply.getResult());
    }
  }

  private final class Responses implements ClientResponseObserver<AppendFrame, AppendFrame> {
    private @Nullable ClientCallStreamObserver<AppendFrame> requests;

    ClientCallStreamObserver<AppendFrame> requests() {
      ClientCallStreamObserver<AppendFrame> begun = requests;
      if (begun == null) {
        throw new IllegalStateException("the call was not begun");
      }
      return begun;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<AppendFrame> stream) {
      requests = stream;
    }

    @Override
    public void onNext(AppendFrame frame) {
      try {
        onResponse(InstallSnapshotReplyProto.parseFrom(frame.getContent().asReadOnlyByteBuffer()));
      } catch (InvalidProtocolBufferException e) {
        fault = new IOException("the follower's response is malformed", e);
      }
    }

    @Override
    public void onError(Throwable failure) {
      fault = new IOException("the follower did not take it: " + failure.getMessage(), failure);
    }

    @Override
    public void onCompleted() {
      fault = new IOException("the follower ended the stream");
    }
  }
}
