package dev.trivet.client.internal.session;

import dev.trivet.client.internal.routing.Route;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.proto.log.SessionRecord;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The response that opened or renewed a session. The factories block and throw {@link
 * TrivetException}.
 *
 * @param sentNanos the monotonic clock before the request was sent
 * @param terms the lease to ask for in renewals; null for none
 * @param canDelegate as in the request that opened the session; every renewal repeats it
 * @param canReportLocks likewise
 */
public record SessionGrant(
    SessionResponse response,
    long sentNanos,
    @Nullable LeaseTerms terms,
    boolean canDelegate,
    boolean canReportLocks) {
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
   * @throws TrivetException VOLUME_NOT_FOUND, VOLUME_IN_USE, UPGRADE_NOT_FINALIZED, or why the
   *     cluster did not respond
   */
  public static SessionGrant open(
      Channel channel, OpenSessionRequest request, Duration limit, LongSupplier nanoTime) {
    long began = nanoTime.getAsLong();
    return open(
        channel, request, failure -> nanoTime.getAsLong() - began <= limit.toNanos(), nanoTime);
  }

  /**
   * Like the other {@code open}, but retries a transient failure for as long as the caller wants.
   */
  public static SessionGrant open(
      Channel channel,
      OpenSessionRequest request,
      Predicate<TrivetException> wantsRetry,
      LongSupplier nanoTime) {
    Duration attempt = Duration.ofMillis(request.getTtlMillis()).dividedBy(3);
    Route route = new Route();
    LeaseTerms terms = request.hasLease() ? request.getLease() : null;
    for (boolean isRetry = false; ; isRetry = true) {
      try {
        long sent = nanoTime.getAsLong();
        SessionResponse opened =
            call(channel, VolumesGrpc.getOpenSessionMethod(), request, options(route, attempt));
        ServedLevel.require(opened.getFeatureLevel());
        SessionGrant grant =
            new SessionGrant(
                opened, sent, terms, request.getCanDelegate(), request.getCanReportLocks());
        // An earlier attempt may have opened the session, and its time would count from then.
        return isRetry
            ? renew(channel, grant.renewal(terms).build(), options(route, attempt), nanoTime)
            : grant;
      } catch (TrivetException e) {
        // The session that an earlier attempt opened may have expired before it was renewed.
        boolean isRetried = e.code().isTransient() || e.code() == ErrorCode.SESSION_EXPIRED;
        if (!isRetried || !wantsRetry.test(e)) {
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
  public static SessionGrant resume(
      Channel channel, long sessionId, LeaseTerms terms, LongSupplier nanoTime) {
    RenewSessionRequest request =
        RenewSessionRequest.newBuilder()
            .setSessionId(sessionId)
            .setLease(terms)
            .setCanDelegate(true)
            .setCanReportLocks(true)
            .build();
    Route route = new Route();
    while (true) {
      try {
        return renew(channel, request, options(route, RESUME_ATTEMPT), nanoTime);
      } catch (TrivetException e) {
        if (!SessionRetries.isRetried(e.code()) && !SessionRetries.isLockout(e.code())) {
          throw e;
        }
        SessionRetries.pause(RETRY_PAUSE.toMillis(), e);
      }
    }
  }

  static CallOptions options(Route route, Duration limit) {
    return CallOptions.DEFAULT.withDeadlineAfter(limit).withOption(Route.OPTION, route);
  }

  RenewSessionRequest.Builder renewal(@Nullable LeaseTerms wanted) {
    RenewSessionRequest.Builder request =
        RenewSessionRequest.newBuilder().setSessionId(session().getSessionId());
    if (wanted != null) {
      request.setLease(wanted);
    }
    return request.setCanDelegate(canDelegate).setCanReportLocks(canReportLocks);
  }

  static SessionGrant renew(
      Channel channel, RenewSessionRequest request, CallOptions options, LongSupplier nanoTime) {
    long sent = nanoTime.getAsLong();
    return new SessionGrant(
        call(channel, VolumesGrpc.getRenewSessionMethod(), request, options),
        sent,
        request.hasLease() ? request.getLease().toBuilder().clearResumption().build() : null,
        request.getCanDelegate(),
        request.getCanReportLocks());
  }

  private static <Q> SessionResponse call(
      Channel channel,
      MethodDescriptor<Q, SessionResponse> method,
      Q request,
      CallOptions options) {
    try {
      return ClientCalls.blockingUnaryCall(channel, method, options, request);
    } catch (StatusRuntimeException e) {
      throw StatusMapper.of(e, true);
    }
  }

  public SessionRecord session() {
    return response.getSession();
  }

  /** How long no competitor can get the volume: the lease, or the TTL if none was granted. */
  Duration length() {
    SessionRecord session = session();
    return Duration.ofMillis(
        session.hasLease() ? session.getLease().getMillis() : session.getTtlMillis());
  }

  /** The time from this request to the next renewal. */
  Duration renewalInterval() {
    return length().dividedBy(session().hasLease() ? 5 : 3);
  }

  /**
   * How long a renewal waits for its response. It must leave time to try another node, and yet
   * succeed on a slow cluster.
   *
   * @param previous how long the last attempt took
   */
  Duration renewalLimit(Duration previous) {
    if (terms == null || !session().hasLease()) {
      return length().dividedBy(6);
    }
    long lease = Duration.ofMillis(terms.getMillis()).toNanos();
    return Duration.ofNanos(Math.clamp(3 * previous.toNanos(), lease / 3, lease / 2));
  }

  /** A clock that starts with this grant, and stops being certain a margin before its end. */
  public SessionClock newClock(LongSupplier nanoTime, Duration margin) {
    return new SessionClock(nanoTime, length(), margin, sentNanos);
  }
}
