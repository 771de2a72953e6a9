package dev.trivet.client.internal.rpc;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.routing.LeaderHint;
import dev.trivet.client.internal.routing.Reconnect;
import dev.trivet.client.internal.routing.Route;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/**
 * The interceptor for every call: it sets the deadline of unary calls, attaches the request id, and
 * records the leader's address from responses.
 */
public final class CallRules implements ClientInterceptor {
  /** Means that no id is sent. An empty id is sent, and probes whether nodes support ids. */
  static final ByteString NO_NUMBER = ByteString.copyFromUtf8("none");

  /** The request id to send. */
  static final CallOptions.Key<ByteString> NUMBER =
      CallOptions.Key.createWithDefault("trivet-request", NO_NUMBER);

  private static final Metadata.Key<byte[]> REQUEST =
      Metadata.Key.of("trivet-request-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final LeaderHint hint;
  private final DeduplicationSupport deduplicationSupport;
  private final Reconnect reconnect;
  private final Duration deadline;

  public CallRules(
      LeaderHint hint,
      DeduplicationSupport deduplicationSupport,
      Reconnect reconnect,
      Duration deadline) {
    this.hint = hint;
    this.deduplicationSupport = deduplicationSupport;
    this.reconnect = reconnect;
    this.deadline = deadline;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    Route route = Objects.requireNonNullElseGet(options.getOption(Route.OPTION), Route::new);
    CallOptions ruled = options.withOption(LeaderHint.OPTION, hint).withOption(Route.OPTION, route);
    if (method.getType() == MethodDescriptor.MethodType.UNARY && options.getDeadline() == null) {
      ruled = ruled.withDeadlineAfter(deadline);
    }
    ByteString number = options.getOption(NUMBER);
    return new SimpleForwardingClientCall<>(next.newCall(method, ruled)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        if (!number.equals(NO_NUMBER)) {
          headers.put(REQUEST, number.toByteArray());
        }
        super.start(new Listening<>(listener, route), headers);
      }
    };
  }

  private final class Listening<A> extends SimpleForwardingClientCallListener<A> {
    private final Route route;

    Listening(ClientCall.Listener<A> listener, Route route) {
      super(listener);
      this.route = route;
    }

    @Override
    public void onHeaders(Metadata headers) {
      learn(headers);
      super.onHeaders(headers);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean hasResponse = learn(trailers) || !isLost(status);
      route.finish(hasResponse, hint);
      if (!hasResponse) {
        reconnect.soon();
      }
      super.onClose(status, trailers);
    }

    private boolean learn(Metadata metadata) {
      deduplicationSupport.learn(metadata);
      String leader = metadata.get(StatusMapper.LEADER);
      if (leader == null) {
        return false;
      }
      hint.learn(leader);
      return true;
    }

    /** Whether the node did not respond, so that the next call should go to another. */
    private boolean isLost(Status status) {
      return StatusMapper.isConnectionLost(status)
          || status.getCode() == Status.Code.DEADLINE_EXCEEDED
          || status.getCause() instanceof TimeoutException;
    }
  }
}
