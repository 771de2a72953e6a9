package dev.trivet.client.internal.session;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;

/** Makes one blocking attempt of a unary call, and throws gRPC's exception if that fails. */
public interface SessionTransport {
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options);

  static SessionTransport of(Channel channel) {
    return new SessionTransport() {
      @Override
      public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
        return ClientCalls.blockingUnaryCall(channel, method, options, request);
      }
    };
  }
}
