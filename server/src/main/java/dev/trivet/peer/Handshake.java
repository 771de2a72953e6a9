package dev.trivet.peer;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The metadata that identifies the caller and the receiver of every call between members. */
final class Handshake {
  private static final Metadata.Key<String> CLUSTER = key("trivet-cluster");
  private static final Metadata.Key<String> FROM = key("trivet-from");
  private static final Metadata.Key<String> TO = key("trivet-to");
  private static final Metadata.Key<String> SECRET = key(ClusterSecret.HEADER);

  private Handshake() {}

  /** Adds the cluster id and both incarnations to the calls to one member. */
  record Introduction(String clusterId, Member self, Member to) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return carrying(
          next.newCall(method, options),
          headers -> {
            headers.put(CLUSTER, clusterId);
            headers.put(FROM, self.incarnation());
            headers.put(TO, to.incarnation());
          });
    }
  }

  /** Adds the cluster secret's digest to every call. */
  record Password(ClusterSecret secret) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return secret.isNone()
          ? next.newCall(method, options)
          : carrying(next.newCall(method, options), headers -> headers.put(SECRET, secret.token()));
    }
  }

  /** Rejects callers without the cluster secret, before any other check. */
  record Gatekeeper(ClusterSecret secret) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return secret.admits(headers.get(SECRET))
          ? next.startCall(call, headers)
          : reject(call, ClusterSecret.rejection());
    }
  }

  /** Rejects calls from another cluster or for another node, before a handler runs. */
  record Doorkeeper(String clusterId, Member self) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      TrivetException rejection =
          check(String.valueOf(headers.get(CLUSTER)), String.valueOf(headers.get(TO)));
      return rejection == null ? next.startCall(call, headers) : reject(call, rejection);
    }

    /** Returns null if the call is for this node. */
    @Nullable TrivetException check(String cluster, String to) {
      if (!cluster.equals(clusterId)) {
        return ErrorCode.WRONG_CLUSTER.exception(
            "the caller belongs to cluster " + cluster + ", this node to " + clusterId);
      }
      if (!to.equals(self.incarnation())) {
        return ErrorCode.NOT_A_MEMBER.exception(
            "the call is for incarnation " + to + ", this node is " + self.incarnation());
      }
      return null;
    }
  }

  private static <Q, A> ClientCall<Q, A> carrying(
      ClientCall<Q, A> call, Consumer<Metadata> metadata) {
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        metadata.accept(headers);
        super.start(listener, headers);
      }
    };
  }

  private static <Q, A> ServerCall.Listener<Q> reject(
      ServerCall<Q, A> call, TrivetException refusal) {
    call.close(PeerErrors.status(refusal), PeerErrors.trailers(refusal));
    return new ServerCall.Listener<>() {};
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
