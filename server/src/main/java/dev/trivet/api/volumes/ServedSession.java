package dev.trivet.api.volumes;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.metrics.FrameMetrics;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import dev.trivet.peer.frames.FrameStream;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.PartlySeen;
import dev.trivet.store.StoreException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The loop of one session's connection: it starts the calls that arrive, and sends their results
 * and the feed. Other threads, among them the apply thread, only queue a result and wake it.
 *
 * <p>A call counts against the node's memory until its response is sent or dropped.
 */
final class ServedSession implements AutoCloseable {
  private static final int MAX_CALLS = 256;

  /** What a call costs beside its messages. */
  private static final int CALL_BYTES = 1024;

  /** A mount that follows the feed sends something more often. */
  private static final Duration IDLE = Duration.ofMinutes(2);

  /** The time to transfer one request. */
  private static final Duration TRANSFER = Duration.ofSeconds(10);

  private static final int FRAMES_PER_ROUND = 64;

  private final FramedSessions node;
  private final ConnectionCaller caller;
  private final FrameStream stream;
  private final Thread thread = Thread.currentThread();
  private final MessageReader reader = new MessageReader();

  @GuardedBy("this") private List<Call<?>> finished = new ArrayList<>();

  @GuardedBy("this") private boolean isClosed;

  // Confined to the connection's thread.
  private int calls;
  private int partBytes;
  private long receivedNanos = System.nanoTime();
  private long transferEndNanos;
  private @Nullable FeedSubscription subscription;
  private long subscriptionNumber;

  ServedSession(FramedSessions node, ConnectionCaller caller, FrameStream stream) {
    this.node = node;
    this.caller = caller;
    this.stream = stream;
  }

  /**
   * Returns when the client has been silent for too long.
   *
   * @throws TrivetException for the client, if its credential or a frame is rejected
   */
  void serve() throws IOException {
    while (true) {
      boolean hasMore = receive();
      respond();
      long now = System.nanoTime();
      long left = (partBytes > 0 ? transferEndNanos : receivedNanos + IDLE.toNanos()) - now;
      if (left <= 0) {
        return;
      }
      if (!hasMore) {
        stream.await(subscription == null ? left : Math.min(left, subscription.idleNanos()));
      }
    }
  }

  /** Returns whether further frames may have arrived. */
  private boolean receive() throws IOException {
    for (int i = 0; i < FRAMES_PER_ROUND; i++) {
      ByteBuffer payload = stream.poll();
      if (payload == null) {
        return false;
      }
      receivedNanos = System.nanoTime();
      authenticate();
      MessageReader.Message message = reader.add(stream.type(), payload);
      accountForParts();
      if (message != null) {
        handle(message);
      }
    }
    return true;
  }

  private void authenticate() {
    try {
      caller.requireUser();
    } catch (StoreException e) {
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }

  private void accountForParts() {
    int more = reader.pendingBytes() - partBytes;
    if (more > 0 && !node.memory.tryAcquire(more)) {
      throw noMemory();
    }
    node.memory.release(Math.max(0, -more));
    if (partBytes == 0) {
      transferEndNanos = receivedNanos + TRANSFER.toNanos();
    }
    partBytes += more;
  }

  private static TrivetException noMemory() {
    return ErrorCode.TOO_MANY_REQUESTS.exception("the node has too many requests of sessions");
  }

  private void handle(MessageReader.Message message) {
    try {
      switch (message.type()) {
        case SessionFrames.ACKNOWLEDGE -> {
          if (subscription != null) {
            subscription.acknowledge(
                message.number(), parse(PartlySeen.getDefaultInstance(), message));
          }
        }
        case SessionFrames.SUBSCRIBE -> {
          FollowChangesRequest request = parse(FollowChangesRequest.getDefaultInstance(), message);
          unsubscribe();
          subscriptionNumber = message.number();
          subscription = new FeedSubscription(node.feeds, request, stream::wakeUp);
        }
        default -> start(message);
      }
    } catch (RuntimeException e) {
      sendFailure(message.number(), errorOf(e));
    }
  }

  private static <Q> Q parse(Q prototype, MessageReader.Message message) {
    return FramedRequest.parse(prototype, message.body()).message();
  }

  private void start(MessageReader.Message message) {
    FramedSessions.Method<?, ?> method = node.method(message.type());
    if (method == null) {
      throw ErrorCode.UNIMPLEMENTED.exception("unknown frame type " + message.type());
    }
    start(method, message);
  }

  private <Q, A> void start(FramedSessions.Method<Q, A> method, MessageReader.Message message) {
    FramedRequest<Q> parsed = FramedRequest.parse(method.prototype(), message.body());
    Q request = parsed.message();
    int heldBytes = CALL_BYTES + message.body().size() + parsed.overheadBytes();
    String volume = node.targets.volumeOf(requireNonNull(request));
    if (calls == MAX_CALLS || !node.memory.tryAcquire(heldBytes)) {
      throw noMemory();
    }
    calls++;
    Call<A> call =
        new Call<>(message.number(), method.metrics(), volume, message.body().size(), heldBytes);
    try {
      method.call().accept(request, call);
    } catch (RuntimeException e) {
      call.onError(e);
    }
  }

  /** The feed goes first, because the mount applies it before the result of a later change. */
  private void respond() throws IOException {
    List<Call<?>> done = takeFinished();
    try {
      for (Call<?> call : done) {
        if (subscription != null && call.response instanceof MutateResponse mutated) {
          subscription.beforeOwnChange(mutated.getOwnChange().getChange().getPosition());
        }
      }
      sendFeed();
      done.forEach(Call::send);
      stream.flush();
    } finally {
      calls -= done.size();
      done.forEach(Call::release);
    }
  }

  private synchronized List<Call<?>> takeFinished() {
    if (finished.isEmpty()) {
      return List.of();
    }
    List<Call<?>> taken = finished;
    finished = new ArrayList<>();
    return taken;
  }

  private void sendFeed() {
    try {
      ChangeFeed feed = subscription == null ? null : subscription.next();
      if (feed != null) {
        send(SessionFrames.FEED, subscriptionNumber, ByteBuffer.wrap(feed.toByteArray()));
      }
    } catch (RuntimeException e) {
      unsubscribe();
      sendFailure(subscriptionNumber, errorOf(e));
    }
  }

  private void unsubscribe() {
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
  }

  private void send(int type, long number, ByteBuffer message) {
    SessionFrames.write(type, number, message, stream::add);
  }

  private void sendFailure(long number, TrivetException error) {
    send(SessionFrames.FAILURE, number, Frames.encodeError(error));
  }

  /** A status has a fixed text for some errors, and their message in a trailer. */
  private static TrivetException errorOf(Throwable failure) {
    TrivetException error = Statuses.classify(failure);
    Metadata trailers = Status.trailersFromThrowable(failure);
    byte[] message = trailers == null ? null : trailers.get(Statuses.MESSAGE);
    return message == null
        ? error
        : error.code().exception(new String(message, StandardCharsets.UTF_8));
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    takeFinished().forEach(Call::release);
    node.memory.release(partBytes);
    unsubscribe();
  }

  /** Receives the result of a call on any thread, and passes it to the connection's. */
  private final class Call<A> implements StreamObserver<A> {
    private final long number;
    private final FrameMetrics metrics;
    private final String volume;
    private final int requestBytes;
    private final int heldBytes;
    private final long beganNanos = System.nanoTime();

    // Written before the call is queued.
    private @Nullable MessageLite response;
    private @Nullable Throwable failure;
    private int responseBytes;

    Call(long number, FrameMetrics metrics, String volume, int requestBytes, int heldBytes) {
      this.number = number;
      this.metrics = metrics;
      this.volume = volume;
      this.requestBytes = requestBytes;
      this.heldBytes = heldBytes;
    }

    /** A response that is dropped for lack of memory is repeated for the mount's retry. */
    @Override
    public void onNext(A result) {
      MessageLite message = (MessageLite) requireNonNull(result);
      int bytes = Math.max(0, message.getSerializedSize() - CALL_BYTES);
      if (node.memory.tryAcquire(bytes)) {
        response = message;
        responseBytes = bytes;
        finish();
      } else {
        onError(ErrorCode.OUTCOME_UNKNOWN.exception("the node has no memory for the response"));
      }
    }

    @Override
    public void onError(Throwable cause) {
      failure = cause;
      finish();
    }

    @Override
    public void onCompleted() {}

    private void finish() {
      synchronized (ServedSession.this) {
        if (isClosed) {
          release();
          return;
        }
        finished.add(this);
      }
      // The connection's thread looks at the queue before it waits.
      if (!Thread.currentThread().equals(thread)) {
        stream.wakeUp();
      }
    }

    void send() {
      Status.Code code = Status.Code.OK;
      if (response != null) {
        ServedSession.this.send(
            SessionFrames.RESULT, number, ByteBuffer.wrap(response.toByteArray()));
      } else {
        TrivetException error = errorOf(requireNonNull(failure));
        code = error.code().grpcCode();
        sendFailure(number, error);
      }
      int sentBytes = response == null ? 0 : response.getSerializedSize();
      metrics.record(volume, code, System.nanoTime() - beganNanos, requestBytes, sentBytes);
    }

    void release() {
      node.memory.release(heldBytes + responseBytes);
    }
  }
}
