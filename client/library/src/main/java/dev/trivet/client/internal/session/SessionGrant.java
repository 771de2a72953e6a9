package dev.trivet.client.internal.session;

import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.SessionRecord;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The response that opened or renewed a session. The factories block and throw {@link
 * TrivetException}.
 *
 * @param sentNanos the monotonic clock before the request was sent
 */
public record SessionGrant(SessionResponse response, long sentNanos) {
  static final Duration RETRY_PAUSE = Duration.ofMillis(200);
  static final Duration RESUME_ATTEMPT = Duration.ofSeconds(3);

  /**
   * Starts a request. The id is chosen here, so that a retry after a lost response finds its own
   * session. It is unguessable, so that no client uses another's session by mistake.
   *
   * @param timeToLive at least 3 seconds
   */
  public static OpenSessionRequest.Builder request(
      String volume, String holder, Duration timeToLive) {
    return OpenSessionRequest.newBuilder()
        .setVolume(volume)
        .setHolder(holder)
        .setTtlMillis(timeToLive.toMillis())
        .setSessionId(new SecureRandom().nextLong(1, Long.MAX_VALUE));
  }

  /**
   * Attaches to a volume.
   *
   * @param limit after which no further attempt begins
   * @throws TrivetException VOLUME_NOT_FOUND, VOLUME_IN_USE, or why the cluster did not respond
   */
  public static SessionGrant open(
      Channel channel, OpenSessionRequest request, Duration limit, LongSupplier nanoTime) {
    Duration attempt = Duration.ofMillis(request.getTtlMillis()).dividedBy(3);
    long began = nanoTime.getAsLong();
    for (boolean isRetry = false; ; isRetry = true) {
      try {
        SessionGrant grant =
            call(channel, VolumesGrpc.getOpenSessionMethod(), request, attempt, nanoTime);
        // An earlier attempt may have opened the session, and its TTL would count from then.
        return isRetry ? renew(channel, grant.session().getSessionId(), attempt, nanoTime) : grant;
      } catch (TrivetException e) {
        // The session that an earlier attempt opened may have expired before it was renewed.
        boolean isRetried = e.code().isTransient() || e.code() == ErrorCode.SESSION_EXPIRED;
        if (!isRetried || nanoTime.getAsLong() - began > limit.toNanos()) {
          throw e;
        }
        SessionRetries.pause(RETRY_PAUSE.toMillis(), e);
      }
    }
  }

  /**
   * Renews the session of another process. Waits through an outage of any length.
   *
   * @throws TrivetException SESSION_EXPIRED if the session has ended
   */
  public static SessionGrant resume(Channel channel, long sessionId, LongSupplier nanoTime) {
    while (true) {
      try {
        return renew(channel, sessionId, RESUME_ATTEMPT, nanoTime);
      } catch (TrivetException e) {
        if (!SessionRetries.isRetried(e.code())) {
          throw e;
        }
        SessionRetries.pause(RETRY_PAUSE.toMillis(), e);
      }
    }
  }

  static SessionGrant renew(
      Channel channel, long sessionId, Duration limit, LongSupplier nanoTime) {
    RenewSessionRequest request = RenewSessionRequest.newBuilder().setSessionId(sessionId).build();
    return call(channel, VolumesGrpc.getRenewSessionMethod(), request, limit, nanoTime);
  }

  private static <Q> SessionGrant call(
      Channel channel,
      MethodDescriptor<Q, SessionResponse> method,
      Q request,
      Duration limit,
      LongSupplier nanoTime) {
    long sent = nanoTime.getAsLong();
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(limit);
    try {
      return new SessionGrant(
          ClientCalls.blockingUnaryCall(channel, method, options, request), sent);
    } catch (StatusRuntimeException e) {
      throw StatusMapper.of(e, true);
    }
  }

  public SessionRecord session() {
    return response.getSession();
  }

  /** A clock that starts with this grant, and stops being certain a margin before the TTL ends. */
  public SessionClock newClock(LongSupplier nanoTime, Duration margin) {
    return new SessionClock(
        nanoTime, Duration.ofMillis(session().getTtlMillis()), margin, sentNanos);
  }
}
