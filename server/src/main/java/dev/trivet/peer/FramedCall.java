package dev.trivet.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.frames.MessageStream;
import dev.trivet.peer.frames.PeerConnection;
import dev.trivet.peer.frames.PeerConnections;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The calling end of one of the {@link FramedCalls}. It has a thread that connects and receives.
 * The call's executor, if it has one, must run its tasks in order. Thread-safe.
 *
 * <p>A node of 0.7.0 rejects the stream, and gets the same call through gRPC.
 */
final class FramedCall<Q, A> extends ClientCall<Q, A> {
  /** Where the requests go once the call is open. */
  private interface Outlet<Q> {
    void send(Q message);

    void finish();

    boolean isReady();

    void cancel();
  }

  /**
   * The ways to another member.
   *
   * @param lifetime is cancelled when this node stops
   */
  record Route(PeerConnections frames, Channel grpc, Duration connectTimeout, Context lifetime) {}

  private final MethodDescriptor<Q, A> method;
  private final CallOptions options;
  private final Route route;
  private final Executor callbacks;
  private final Context context = Context.current();
  private final PeerConnections.Cancellation connecting = new PeerConnections.Cancellation();

  /** What was asked before the call was open. The caller's window bounds it. */
  @GuardedBy("this") private final List<Consumer<Outlet<Q>>> early = new ArrayList<>();

  private volatile @Nullable Outlet<Q> outlet;
  private volatile @Nullable Status cancellation;

  FramedCall(MethodDescriptor<Q, A> method, CallOptions options, Route route) {
    this.method = method;
    this.options = options;
    this.route = route;
    this.callbacks = requireNonNullElse(options.getExecutor(), MoreExecutors.directExecutor());
  }

  @Override
  public void start(Listener<A> listener, Metadata headers) {
    Thread.ofPlatform().name("peer-stream").daemon().start(() -> run(listener, headers));
  }

  private void run(Listener<A> listener, Metadata headers) {
    Context.CancellationListener stop = _ -> cancel("the context was cancelled", null);
    context.addListener(stop, MoreExecutors.directExecutor());
    route.lifetime.addListener(stop, MoreExecutors.directExecutor());
    try (PeerConnection connection = connect()) {
      close(listener, exchange(connection, listener), new Metadata());
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.UNIMPLEMENTED) {
        open(new Grpc<>(startGrpc(listener, headers)));
        // gRPC may have said so before its call was known here.
        callbacks.execute(listener::onReady);
      } else if (e.code() == ErrorCode.UNREACHABLE) {
        close(listener, unavailable(e), new Metadata());
      } else {
        close(listener, PeerErrors.status(e), PeerErrors.trailers(e));
      }
    } finally {
      context.removeListener(stop);
      route.lifetime.removeListener(stop);
    }
  }

  private PeerConnection connect() {
    return route.frames.begin(
        MessageStream.OPEN,
        UTF_8.encode(method.getFullMethodName()),
        route.connectTimeout,
        connecting);
  }

  /** The other node may have acted on any request, so no failure counts as its rejection. */
  private Status exchange(PeerConnection connection, Listener<A> listener) {
    try (MessageStream stream = connection.toStream()) {
      Runnable onReady = () -> callbacks.execute(listener::onReady);
      open(new Framed<>(stream));
      onReady.run();
      for (ByteString bytes; (bytes = stream.receive(onReady)) != null; ) {
        A response = FramedCalls.decode(method.getResponseMarshaller(), bytes);
        callbacks.execute(() -> listener.onMessage(response));
      }
      return Status.OK;
    } catch (IOException | RuntimeException e) {
      return unavailable(e);
    }
  }

  private static Status unavailable(Exception cause) {
    return Status.UNAVAILABLE.withDescription(cause.getMessage()).withCause(cause);
  }

  private void close(Listener<A> listener, Status status, Metadata trailers) {
    Status reported = requireNonNullElse(cancellation, status);
    callbacks.execute(() -> listener.onClose(reported, trailers));
  }

  private ClientCall<Q, A> startGrpc(Listener<A> listener, Metadata headers) {
    Context before = context.attach();
    try {
      ClientCall<Q, A> call = route.grpc.newCall(method, options);
      call.start(listener, headers);
      call.request(Integer.MAX_VALUE);
      return call;
    } finally {
      context.detach(before);
    }
  }

  private synchronized void open(Outlet<Q> opened) {
    early.forEach(action -> action.accept(opened));
    early.clear();
    outlet = opened;
  }

  private synchronized void whenOpen(Consumer<Outlet<Q>> action) {
    if (cancellation != null) {
      return;
    }
    if (outlet == null) {
      early.add(action);
    } else {
      action.accept(requireNonNull(outlet));
    }
  }

  @Override
  public void request(int messages) {
    // Every response is delivered.
  }

  @Override
  public boolean isReady() {
    Outlet<Q> open = outlet;
    return open != null && open.isReady();
  }

  @Override
  public void sendMessage(Q message) {
    whenOpen(open -> open.send(message));
  }

  @Override
  public void halfClose() {
    whenOpen(Outlet::finish);
  }

  @Override
  public synchronized void cancel(@Nullable String message, @Nullable Throwable cause) {
    if (cancellation != null) {
      return;
    }
    cancellation = Status.CANCELLED.withDescription(message).withCause(cause);
    Outlet<Q> open = outlet;
    if (open == null) {
      early.clear();
      early.add(Outlet::cancel);
      connecting.cancel();
    } else {
      open.cancel();
    }
  }

  private record Framed<Q>(MessageStream stream) implements Outlet<Q> {
    @Override
    public void send(Q message) {
      stream.send(FramedCalls.encode(requireNonNull(message)));
    }

    @Override
    public void finish() {
      stream.finish(null);
    }

    @Override
    public boolean isReady() {
      return stream.isReady();
    }

    @Override
    public void cancel() {
      stream.close();
    }
  }

  private record Grpc<Q>(ClientCall<Q, ?> call) implements Outlet<Q> {
    @Override
    public void send(Q message) {
      call.sendMessage(message);
    }

    @Override
    public void finish() {
      call.halfClose();
    }

    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public void cancel() {
      call.cancel("cancelled", null);
    }
  }
}
