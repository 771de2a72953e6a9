package dev.trivet.api.gateway;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.api.edge.RequestMemory;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpResponseStream;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One call of a gRPC method over HTTP/1.1. Interceptors and services cannot tell it from any other.
 *
 * <p>It runs as two sequences of short tasks on virtual threads. {@code inbound} runs the service's
 * listener. {@code outbound} encodes responses, because they may arrive on the apply thread. The
 * call ends once: with the service's status, a disconnect or its deadline.
 */
final class GatewayCall<Q extends Message, A> extends ServerCall<Q, A> implements HttpListener {
  /**
   * The limit for responses that are not encoded yet. As many encoded bytes may be buffered too.
   */
  private static final int MAX_UNSENT_BYTES = 64 << 10;

  private final ServerMethodDefinition<Q, A> method;
  private final ResponseEncoder reply;
  private final HttpResponseStream httpResponseStream;
  private final Executor inbound;
  private final Executor outbound;
  private final Context.CancellableContext context;
  private final RequestMemory.Share memory = RequestMemory.PROCESS.newShare();
  private final AtomicBoolean isOver = new AtomicBoolean();
  private final AtomicLong unsentBytes = new AtomicLong();
  private volatile boolean isCancelled;
  private volatile boolean isReadinessAwaited;

  /** Whether the response has ended. Confined to {@code outbound}. */
  private boolean hasResponse;

  /** Confined to {@code inbound}, like all fields below. */
  private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};

  private final RequestDecoder<Q> requests;
  private long wanted;
  private boolean isReading;
  private boolean isBodyOver;
  private boolean isHalfClosed;

  /** Whether the call was ended from outside the service, which sees that as a cancellation. */
  private boolean isFailed;

  /**
   * @param context the call's context, which is cancelled when the call ends or its deadline passes
   */
  GatewayCall(
      ServerMethodDefinition<Q, A> method,
      RequestDecoder<Q> requests,
      ResponseEncoder reply,
      HttpResponseStream httpResponseStream,
      Executor threads,
      Context.CancellableContext context) {
    this.context = context;
    this.method = method;
    this.requests = requests;
    this.reply = reply;
    this.httpResponseStream = httpResponseStream;
    inbound = MoreExecutors.newSequentialExecutor(threads);
    outbound = MoreExecutors.newSequentialExecutor(threads);
  }

  /** Starts the call. The body is complete unless the method takes a stream. */
  void begin(Metadata headers, ByteString body) {
    Runnable addBody = admit(body);
    inbound(() -> {
      listener = method.getServerCallHandler().startCall(this, headers);
      if (getMethodDescriptor().getType().clientSendsOneMessage() && !isOver.get()) {
        addBody.run();
        listener.onMessage(Objects.requireNonNull(nextRequest()));
        listener.onHalfClose();
      }
    });
    // Added after the start: the deadline may have passed, and an unstarted listener would miss it.
    context.addListener(this::onContextOver, MoreExecutors.directExecutor());
  }

  /** Charges bytes before they wait for a thread. Returns the step that adds or rejects them. */
  private Runnable admit(ByteString piece) {
    if (memory.tryAdd(piece.size())) {
      return () -> requests.add(piece);
    }
    return () -> {
      throw RequestMemory.exhausted();
    };
  }

  private @Nullable Q nextRequest() {
    Q request = requests.next();
    memory.resize(requests.heldBytes());
    return request;
  }

  @Override
  public void onPiece(ByteString piece) {
    Runnable addPiece = admit(piece);
    inbound(() -> {
      isReading = false;
      addPiece.run();
      deliver();
    });
  }

  @Override
  public void onBodyEnd() {
    inbound(() -> {
      isBodyOver = true;
      deliver();
    });
  }

  /** Requests more messages for the service. A complete body was already delivered at the start. */
  @Override
  public void request(int messages) {
    if (!getMethodDescriptor().getType().clientSendsOneMessage()) {
      inbound(() -> {
        wanted += messages;
        deliver();
      });
    }
  }

  private void deliver() {
    while (wanted > 0 && !isOver.get()) {
      Q request = nextRequest();
      if (request != null) {
        wanted--;
        listener.onMessage(request);
      } else if (!isBodyOver) {
        if (!isReading) {
          isReading = true;
          httpResponseStream.readOn();
        }
        return;
      } else {
        requests.requireNothingLeft();
        halfClose();
        return;
      }
    }
  }

  private void halfClose() {
    if (!isHalfClosed) {
      isHalfClosed = true;
      listener.onHalfClose();
    }
  }

  @Override
  public void onWritable() {
    reportReadiness();
  }

  private void reportReadiness() {
    if (isReadinessAwaited && isReadyNow()) {
      isReadinessAwaited = false;
      inbound(() -> listener.onReady());
    }
  }

  @Override
  public boolean isReady() {
    if (isReadyNow()) {
      return true;
    }
    isReadinessAwaited = true;
    return isReadyNow();
  }

  private boolean isReadyNow() {
    return !isOver.get() && unsentBytes.get() < MAX_UNSENT_BYTES && httpResponseStream.isWritable();
  }

  @Override
  public void onGone() {
    if (isOver.compareAndSet(false, true)) {
      isCancelled = true;
      inbound(() -> {
        listener.onCancel();
      });
      // Not on the inbound executor: the listener may be blocked on something that this cancels.
      outbound.execute(() -> context.cancel(null));
    }
  }

  /** Runs at every end of the call, and handles its deadline. */
  private void onContextOver(Context over) {
    inbound.execute(memory::close);
    if (over.cancellationCause() instanceof TimeoutException && isOver.compareAndSet(false, true)) {
      isCancelled = true;
      Status status = Statuses.of(TimeLimits.passed()).getStatus();
      outbound.execute(() -> endResponse(status, new Metadata()));
      inbound(() -> listener.onCancel());
    }
  }

  /** Does nothing, because the gateway forwards no response headers. */
  @Override
  public void sendHeaders(Metadata headers) {}

  /**
   * Blocks a virtual thread until the response is encoded, so that the memory budget for building
   * responses also covers their encoded text.
   */
  @Override
  public void sendMessage(A response) {
    if (isOver.get()) {
      return;
    }
    Message message = (Message) response;
    long bytes = message.getSerializedSize();
    unsentBytes.addAndGet(bytes);
    CountDownLatch made = new CountDownLatch(1);
    outbound.execute(() -> {
      try {
        if (!isCancelled) {
          write(message);
        }
      } finally {
        made.countDown();
      }
      unsentBytes.addAndGet(-bytes);
      reportReadiness();
    });
    if (Thread.currentThread().isVirtual()
        && getMethodDescriptor().getType().serverSendsOneMessage()) {
      Uninterruptibles.awaitUninterruptibly(made);
    }
  }

  /**
   * Encodes a response, and ends the call on any failure so that the client does not hang. That
   * includes an Error, because the heap may be too small for the text of a large response. The
   * failure is rethrown, so that it is logged.
   */
  private void write(Message message) {
    boolean isWritten = false;
    try {
      reply.message(httpResponseStream, message);
      isWritten = true;
    } finally {
      if (!isWritten) {
        isCancelled = true;
        endResponse(JsonErrors.internal("failed to encode the response as JSON"), new Metadata());
        if (isOver.compareAndSet(false, true)) {
          inbound(() -> listener.onCancel());
          context.cancel(null);
        }
      }
    }
  }

  private void endResponse(Status status, Metadata trailers) {
    if (!hasResponse) {
      hasResponse = true;
      reply.close(httpResponseStream, status, trailers);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (isOver.compareAndSet(false, true)) {
      outbound.execute(() -> endResponse(status, trailers));
      inbound(() -> {
        context.cancel(null);
        if (isFailed) {
          listener.onCancel();
        } else {
          listener.onComplete();
        }
      });
    }
  }

  /** Runs a listener step. As in gRPC, an exception ends the call. */
  private void inbound(Runnable step) {
    inbound.execute(() -> {
      try {
        context.run(step);
      } catch (RuntimeException e) {
        isFailed = true;
        Statuses.close(this, e);
      }
    });
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public Attributes getAttributes() {
    return httpResponseStream.connection();
  }

  @Override
  public @Nullable String getAuthority() {
    return null;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
