package dev.trivet.mount;

import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.client.internal.session.SessionTransport;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.sharing.MountUpdate;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The channel of a mount, which records its RPCs and injects faults. Thread-safe. */
final class FaultyChannel extends Channel implements SessionTransport.Interceptor {
  /** Runs on the caller's thread before a Mutate is sent; may block, and change the request. */
  volatile UnaryOperator<MutateRequest> beforeMutate = request -> request;

  /** Runs on the caller's thread before an UpdateMount is sent. */
  volatile Consumer<MountUpdate> beforeUpdate = _ -> {};

  /** Gets the name of a method before each call, and may block. Null lets the call through. */
  volatile Function<String, @Nullable ErrorCode> rejection = _ -> null;

  /** Decides whether the response to a successful Mutate is lost. */
  volatile BooleanSupplier losesResponse = () -> false;

  /** May replace each response. */
  volatile UnaryOperator<Object> response = each -> each;

  /** If false, uploads and fsyncs get faults too. Must be set before the mount is opened. */
  volatile boolean hasFrames = true;

  /** Whether several mutations may be in flight. The hooks for them must then not block. */
  volatile boolean sendsAhead;

  /**
   * Whether the session's calls use gRPC, as behind a proxy. Must be set before the mount is
   * opened.
   */
  volatile boolean isGrpcOnly;

  private final Channel real;
  private final Queue<String> calls = new ConcurrentLinkedQueue<>();
  private final Queue<String> grpcCalls = new ConcurrentLinkedQueue<>();
  private final Queue<MutateRequest> mutations = new ConcurrentLinkedQueue<>();

  FaultyChannel(Channel real) {
    this.real = real;
  }

  /**
   * This channel with the client's framed connections. Only the session's calls on them get faults.
   */
  Channel withFrames() {
    return hasFrames ? Objects.requireNonNull(FrameClient.of(real)).attachTo(this) : this;
  }

  /** The failure of a call that a node has rejected. */
  static RuntimeException rejected(ErrorCode code) {
    Metadata trailers = new Metadata();
    trailers.put(StatusMapper.ERROR, code.name());
    return Status.FAILED_PRECONDITION.asRuntimeException(trailers);
  }

  /** The names of the methods that were called. */
  List<String> calls() {
    return List.copyOf(calls);
  }

  /** Those of the calls that did not use a framed connection. */
  List<String> grpcCalls() {
    return List.copyOf(grpcCalls);
  }

  List<MutateRequest> mutations() {
    return List.copyOf(mutations);
  }

  void forgetCalls() {
    calls.clear();
    grpcCalls.clear();
    mutations.clear();
  }

  @Override
  public String authority() {
    return real.authority();
  }

  @Override
  public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
    admit(method);
    grpcCalls.add(String.valueOf(method.getBareMethodName()));
    return new ForwardingClientCall.SimpleForwardingClientCall<>(real.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(new Responses<>(listener), headers);
      }

      @Override
      public void sendMessage(Q request) {
        super.sendMessage(sent(request));
      }
    };
  }

  @Override
  public SessionTransport intercept(Function<Channel, SessionTransport> transport) {
    Channel grpc = ClientInterceptors.intercept(real, new GrpcCounter());
    SessionTransport next =
        isGrpcOnly
            ? SessionTransport.of(grpc)
            : transport.apply(Objects.requireNonNull(FrameClient.of(real)).attachTo(grpc));
    return new SessionTransport() {
      @Override
      public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
        admit(method);
        return received(next.call(method, sent(request), options));
      }

      @Override
      public boolean canBegin() {
        return sendsAhead && next.canBegin();
      }

      @Override
      public <Q, A> Supplier<A> begin(
          MethodDescriptor<Q, A> method, Q request, CallOptions options) {
        Q changed;
        try {
          admit(method);
          changed = sent(request);
        } catch (StatusRuntimeException e) {
          return () -> {
            throw e;
          };
        }
        Supplier<A> begun = next.begin(method, changed, options);
        return () -> received(begun.get());
      }
    };
  }

  private void admit(MethodDescriptor<?, ?> method) {
    String name = String.valueOf(method.getBareMethodName());
    calls.add(name);
    ErrorCode code = rejection.apply(name);
    if (code != null) {
      throw rejected(code);
    }
  }

  private <Q> Q sent(Q request) {
    if (request instanceof MountUpdate update) {
      beforeUpdate.accept(update);
    } else if (request instanceof MutateRequest mutation) {
      mutations.add(mutation);
      return cast(beforeMutate.apply(mutation));
    }
    return request;
  }

  private <A> A received(A result) {
    if (result instanceof MutateResponse && losesResponse.getAsBoolean()) {
      throw Status.UNAVAILABLE.asRuntimeException();
    }
    return cast(response.apply(Objects.requireNonNull(result)));
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Checked by instanceof.
  private static <T> T cast(Object message) {
    return (T) message;
  }

  private final class GrpcCounter implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      grpcCalls.add(String.valueOf(method.getBareMethodName()));
      return next.newCall(method, options);
    }
  }

  private final class Responses<A>
      extends ForwardingClientCallListener.SimpleForwardingClientCallListener<A> {
    private boolean isLost;

    Responses(ClientCall.Listener<A> listener) {
      super(listener);
    }

    @Override
    public void onMessage(A response) {
      isLost = response instanceof MutateResponse && losesResponse.getAsBoolean();
      if (!isLost) {
        super.onMessage(cast(FaultyChannel.this.response.apply(response)));
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      super.onClose(isLost ? Status.UNAVAILABLE : status, trailers);
    }
  }
}
