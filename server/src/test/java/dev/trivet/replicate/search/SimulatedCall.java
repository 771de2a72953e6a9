package dev.trivet.replicate.search;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call on the {@link FaultyNetwork}. Each direction keeps its order. A lost message breaks
 * the call, which each side learns only after the messages before it.
 */
final class SimulatedCall<Q, A> extends ClientCall<Q, A> {
  private final FaultyNetwork network;

  /** Null if the network repeats a request. */
  private final @Nullable NodeProcess caller;

  private final String from;
  private final String to;
  private final MethodDescriptor<Q, A> method;
  private final CallOptions options;
  private final Context context = Context.current();
  private final Executor requests;
  private final Executor responses;

  /** Calls the client's listener, which a cancellation reaches at once. */
  private final Executor events;

  private final AtomicBoolean isClosed = new AtomicBoolean();
  private volatile Listener<A> client = new Listener<>() {};
  private volatile @Nullable NodeProcess receiver;
  private volatile Object firstRequest = "";

  /** Null before the call has arrived, and after its end. Confined to {@link #requests}. */
  private ServerCall.@Nullable Listener<Q> server;

  /** Confined to {@link #responses}. */
  private boolean isResponseLost;

  private volatile boolean isCancelled;

  SimulatedCall(
      FaultyNetwork network,
      @Nullable NodeProcess caller,
      String from,
      String to,
      MethodDescriptor<Q, A> method,
      CallOptions options) {
    this.network = network;
    this.caller = caller;
    this.from = from;
    this.to = to;
    this.method = method;
    this.options = options;
    this.requests = network.newPipe();
    this.responses = network.newPipe();
    this.events = network.newPipe();
  }

  @Override
  public void start(Listener<A> listener, Metadata headers) {
    client = listener;
    NodeProcess found = network.listener(to);
    receiver = found;
    network.opened(this);
    if (found == null || found.isStopped() || isCallerStopped()) {
      close(Status.UNAVAILABLE);
      return;
    }
    Deadline deadline = options.getDeadline();
    if (deadline != null) {
      CompletableFuture.delayedExecutor(
              deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS, events)
          .execute(() -> end(Status.DEADLINE_EXCEEDED));
    }
    context.addListener(_ -> end(Status.CANCELLED), events);
    requests.execute(() -> server = found.<Q, A>handler(method).startCall(new Served(), headers));
    toClient(listener::onReady);
  }

  @Override
  public void sendMessage(Q message) {
    if (isCallerStopped() || isClosed.get()) {
      return;
    }
    if (caller != null) {
      network.onRequest(from, to, method, message);
    }
    requests.execute(() -> {
      if (server != null && !network.carry(from, to)) {
        cancelServer();
        responses.execute(() -> close(Status.UNAVAILABLE));
      }
      toServer(listener -> {
        Object request = Messages.request(method, message);
        if (firstRequest instanceof String) {
          firstRequest = request;
        }
        network.onDelivery(from, to, request);
        listener.onMessage(message);
      });
    });
  }

  @Override
  public void halfClose() {
    requests.execute(() -> toServer(ServerCall.Listener::onHalfClose));
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    end(Status.CANCELLED);
  }

  @Override
  public void request(int messages) {}

  void onStopped(NodeProcess process) {
    if (process == caller) {
      end(Status.UNAVAILABLE);
    } else if (process == receiver) {
      requests.execute(this::cancelServer);
      responses.execute(() -> close(Status.UNAVAILABLE));
    }
  }

  private boolean isCallerStopped() {
    return caller != null && caller.isStopped();
  }

  private boolean isReceiverStopped() {
    NodeProcess known = receiver;
    return known == null || known.isStopped();
  }

  /** Ends the call from the client's side. */
  private void end(Status status) {
    close(status);
    requests.execute(this::cancelServer);
  }

  private void close(Status status) {
    close(status, new Metadata());
  }

  private void close(Status status, Metadata trailers) {
    events.execute(() -> {
      if (!isClosed.getAndSet(true)) {
        network.ended(this);
        callbacks().execute(() -> client.onClose(status, trailers));
      }
    });
  }

  private void toClient(Runnable event) {
    events.execute(() -> {
      if (!isClosed.get()) {
        callbacks().execute(event);
      }
    });
  }

  /** A blocking call waits on an executor of its own. */
  private Executor callbacks() {
    return Objects.requireNonNullElse(options.getExecutor(), MoreExecutors.directExecutor());
  }

  private void toServer(Consumer<ServerCall.Listener<Q>> event) {
    if (server != null && !isReceiverStopped()) {
      try {
        event.accept(server);
      } catch (RuntimeException e) {
        // As gRPC does with a failure of a service.
        cancelServer();
        responses.execute(() -> close(Status.fromThrowable(e)));
      }
    }
  }

  private void cancelServer() {
    ServerCall.Listener<Q> listener = server;
    server = null;
    if (listener != null) {
      isCancelled = true;
      listener.onCancel();
    }
  }

  private final class Served extends ServerCall<Q, A> {
    @Override
    public void sendMessage(A message) {
      if (isReceiverStopped()) {
        return;
      }
      network.onResponse(from, to, firstRequest, Messages.response(method, message));
      responses.execute(() -> {
        if (!isResponseLost && !isClosed.get() && network.carry(to, from)) {
          toClient(() -> client.onMessage(message));
        } else {
          isResponseLost = true;
          end(Status.UNAVAILABLE);
        }
      });
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!isReceiverStopped()) {
        responses.execute(() -> SimulatedCall.this.close(status, trailers));
        requests.execute(() -> server = null);
      }
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public boolean isCancelled() {
      return isCancelled;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }
  }
}
