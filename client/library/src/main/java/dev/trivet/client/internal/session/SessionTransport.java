package dev.trivet.client.internal.session;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes one blocking attempt of a unary call, and throws gRPC's exception if that fails. */
public interface SessionTransport {
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options);

  /** Whether {@link #begin} would send at once. */
  default boolean canBegin() {
    return false;
  }

  /** Starts an attempt without blocking, and returns what waits for its response. */
  default <Q, A> Supplier<A> begin(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
    return () -> call(method, request, options);
  }

  /** A channel that also wants to see the calls which framed connections carry. */
  interface Interceptor {
    /**
     * Wraps a session's transport.
     *
     * @param transport creates it on the channel that this one wraps
     */
    SessionTransport intercept(Function<Channel, SessionTransport> transport);
  }

  static SessionTransport of(Channel channel) {
    return new SessionTransport() {
      @Override
      public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
        return ClientCalls.blockingUnaryCall(channel, method, options, request);
      }
    };
  }
}
