package dev.trivet.client.internal.session;

import com.google.protobuf.MessageLite;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.routing.NearestNode;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.SessionFrames;
import dev.trivet.proto.sessions.Acknowledgement;
import dev.trivet.proto.sessions.AcknowledgementResponse;
import dev.trivet.proto.sharing.FollowChangesRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries a session's calls on a {@link SessionConnection} to the leader, or to any node while the
 * leader cannot be reached. Reads that want the nearest node get a second connection if that is
 * another one.
 *
 * <p>gRPC takes over behind a proxy, and while no node accepts a connection. Thread-safe.
 */
public final class FramedTransport implements SessionTransport {

  private final SessionTransport grpc;
  private final FrameClient frames;
  private final ConnectionSlot main;
  private final ConnectionSlot near;

  /** The nearest endpoint as of the last read; empty if that is the leader. */
  private volatile String nearest = "";

  private FramedTransport(SessionTransport grpc, FrameClient frames, BooleanSupplier isOver) {
    this.grpc = grpc;
    this.frames = frames;
    this.main = new ConnectionSlot(frames, frames.routing()::leader, isOver);
    this.near = new ConnectionSlot(frames, () -> nearest, isOver);
  }

  /**
   * The best transport that a channel offers.
   *
   * @param isOver whether the session has ended, which closes its connections
   */
  public static SessionTransport over(Channel channel, BooleanSupplier isOver) {
    if (FrameClient.unwrap(channel) instanceof Interceptor interceptor) {
      return interceptor.intercept(next -> over(next, isOver));
    }
    FrameClient frames = FrameClient.of(channel);
    SessionTransport grpc = SessionTransport.of(channel);
    return frames == null ? grpc : new FramedTransport(grpc, frames, isOver);
  }

  @Override
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
    if (request instanceof Acknowledgement acknowledgement) {
      SessionConnection connection = main.current();
      if (connection != null
          && connection.acknowledge(
              acknowledgement.getPosition(), acknowledgement.getPartlySeen())) {
        return responseOf(method, AcknowledgementResponse.getDefaultInstance());
      }
    }
    long deadline = deadlineOf(options);
    SessionConnection connection = isFramed(method, request) ? choose(options, deadline) : null;
    if (connection == null) {
      return grpc.call(method, request, options);
    }
    return withStatus(
        request instanceof FollowChangesRequest poll && poll.hasKnown() && poll.hasAcknowledged()
            ? () -> responseOf(method, connection.nextFeed(poll, deadline))
            : connection.begin(method, request, deadline));
  }

  @Override
  public boolean canBegin() {
    return main.current() != null;
  }

  @Override
  public <Q, A> Supplier<A> begin(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
    SessionConnection connection = isFramed(method, request) ? main.current() : null;
    if (connection == null) {
      return () -> call(method, request, options);
    }
    Supplier<A> response = connection.begin(method, request, deadlineOf(options));
    return () -> withStatus(response);
  }

  /** gRPC rejects a request that is too large, without affecting other calls. */
  private <Q> boolean isFramed(MethodDescriptor<Q, ?> method, Q request) {
    return SessionFrames.typeOf(method) >= 0
        && request instanceof MessageLite message
        && message.getSerializedSize() <= SessionFrames.MAX_MESSAGE_BYTES;
  }

  private @Nullable SessionConnection choose(CallOptions options, long deadlineNanos) {
    if (options.getOption(NearestNode.WANTED)) {
      String endpoint = frames.routing().preferred();
      boolean isOther = !endpoint.equals(frames.routing().leader()) && !main.isAt(endpoint);
      nearest = isOther ? endpoint : "";
      SessionConnection connection = near.current();
      if (isOther && connection != null && near.isAt(endpoint)) {
        return connection;
      }
      near.moveIfDue();
    }
    return main.connectToAny(deadlineNanos);
  }

  private static long deadlineOf(CallOptions options) {
    Deadline deadline = options.getDeadline();
    return System.nanoTime()
        + (deadline == null
            ? SessionRetries.ATTEMPT.toNanos()
            : deadline.timeRemaining(TimeUnit.NANOSECONDS));
  }

  private static <A> A responseOf(MethodDescriptor<?, A> method, MessageLite response) {
    var marshaller = (MethodDescriptor.ReflectableMarshaller<A>) method.getResponseMarshaller();
    return marshaller.getMessageClass().cast(response);
  }

  private static <A> A withStatus(Supplier<A> response) {
    try {
      return response.get();
    } catch (TrivetException e) {
      throw StatusMapper.toStatus(e);
    }
  }
}
