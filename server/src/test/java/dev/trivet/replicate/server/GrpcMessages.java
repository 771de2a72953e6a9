package dev.trivet.replicate.server;

import dev.trivet.peer.Member;
import dev.trivet.replicate.RaftCallGuard;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import java.util.concurrent.atomic.LongAdder;

/** Counts the requests that reach a node's services through gRPC, and not on frames. */
final class GrpcMessages implements RaftCallGuard, ServerInterceptor {
  final LongAdder requests = new LongAdder();

  @Override
  public Channel outgoing(Member receiver, Channel channel) {
    return channel;
  }

  @Override
  public BindableService incoming(BindableService service) {
    return () -> ServerInterceptors.intercept(service, this);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean isGrpc = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) != null;
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        requests.add(isGrpc ? 1 : 0);
        super.onMessage(message);
      }
    };
  }
}
