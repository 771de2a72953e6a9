package dev.trivet.client.internal.session;

import dev.trivet.client.internal.routing.Route;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.proto.log.SessionRecord;
import io.grpc.Channel;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The right to use a volume, for as long as it is renewed. A dedicated thread renews it every fifth
 * of its lease, or every third of its TTL if it has none. If the cluster is unreachable for so long
 * that another client may have the volume, the session is uncertain until a renewal succeeds. If
 * the cluster reports that it is gone, it is permanently fenced. Thread-safe.
 */
public class ClientSession implements AutoCloseable {
  /** A lockout can last for hours, and its renewals fail several times a second. */
  private static final long LOCKOUT_REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Channel channel;
  private final SessionRetries retries;
  private final Route renewals = new Route();
  private final SessionResponse opened;
  private final SessionRecord record;
  private final SessionClock clock;
  private final SessionListener listener;
  private final SessionCalls calls;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final CountDownLatch renewalsEnded = new CountDownLatch(1);
  private volatile boolean isGivenBack;
  private volatile int featureLevel;
  private volatile long renewedNanos;
  private volatile SessionGrant lastGrant;
  private volatile @Nullable RenewalAcknowledgements acknowledgements;
  private volatile Runnable flush = () -> {};
  private final AtomicBoolean isFlushing = new AtomicBoolean();

  /** The cluster's last request for a flush that has been served. */
  private volatile long flushed;

  /** Since when renewals have been rejected without a break; null if the last one was not. */
  private volatile @Nullable Long rejectedNanos;

  /** When a lockout was last reported; null if a renewal has succeeded since. */
  private volatile @Nullable Long lockoutNanos;

  /**
   * Creates a session, which must be started before any other use.
   *
   * @param channel carries the renewals
   * @param transport carries all other calls
   */
  public ClientSession(
      Channel channel, SessionGrant grant, SessionTransport transport, SessionRetries retries) {
    this.channel = channel;
    this.retries = retries;
    this.lastGrant = grant;
    this.opened = grant.response();
    this.record = grant.session();
    this.clock = retries.clock;
    this.listener = retries.listener;
    this.calls =
        new SessionCalls(record.getSessionId(), record.getIsReadOnly(), transport, retries);
    this.featureLevel = opened.getFeatureLevel();
    this.renewedNanos = clock.now();
  }

  /** Starts the renewals. */
  public void start() {
    listener.renewed(opened);
    Thread.ofPlatform().daemon().name("volume-session").start(this::renewUntilOver);
  }

  /** Makes the renewals of a shared session carry acknowledgements, if the cluster allows it. */
  public void acknowledgeWithRenewals(RenewalAcknowledgements source) {
    acknowledgements = source;
  }

  /**
   * Sets what commits all buffered writes when a snapshot or backup asks for them. It may block.
   */
  public void flushOnRequest(Runnable action) {
    flush = action;
  }

  public SessionCalls calls() {
    return calls;
  }

  public boolean isOver() {
    return clock.isOver();
  }

  /** Whether the cluster has rejected this client's credentials since the last renewal. */
  public boolean isLockedOut() {
    return lockoutNanos != null;
  }

  public boolean isCertain() {
    return clock.isCertain();
  }

  /**
   * Waits until the session certainly lives, through an outage of any length.
   *
   * @return false if it is over, the wait was cancelled, or renewals keep being rejected
   */
  public boolean awaitCertain(BooleanSupplier isCancelled) {
    long began = clock.now();
    while (!clock.awaitCertain(SessionGrant.RETRY_PAUSE)) {
      if (clock.isOver() || clock.hasGivenUp() || isHopeless(began) || isCancelled.getAsBoolean()) {
        return false;
      }
      if (Thread.currentThread().isInterrupted()) {
        return false;
      }
    }
    return true;
  }

  /**
   * One rejection proves nothing: the token of a mount that was partitioned for a long time has
   * expired.
   */
  private boolean isHopeless(long beganNanos) {
    Long rejected = rejectedNanos;
    long now = clock.now();
    return rejected != null
        && Math.min(now - rejected, now - beganNanos) > SessionRetries.PATIENCE.toNanos();
  }

  /** From now on an outage is waited out for {@link SessionRetries#PATIENCE} at most. */
  public void beginClosing() {
    clock.giveUpAfter(SessionRetries.PATIENCE);
  }

  /** Starts the wait of {@link #beginClosing} again, because the cluster is still responding. */
  public void prolongClosing() {
    clock.postponeGivingUp(SessionRetries.PATIENCE);
  }

  public boolean hasGivenUp() {
    return clock.hasGivenUp();
  }

  /** Ends the session here; on the cluster it lapses or expires. */
  public void fence() {
    clock.end();
  }

  /** Whether it ended for a reason other than {@link #close}. */
  public boolean isFenced() {
    return !isGivenBack && clock.isOver();
  }

  /** Whether no renewal has succeeded for two thirds of the time to live. */
  public boolean isStalled() {
    Duration limit = Duration.ofMillis(record.getTtlMillis()).multipliedBy(2).dividedBy(3);
    return clock.now() - renewedNanos > limit.toNanos();
  }

  /** The cluster's, as of the last renewal. */
  public int featureLevel() {
    return featureLevel;
  }

  public boolean isShared() {
    return record.getIsShared();
  }

  public boolean isReadOnly() {
    return record.getIsReadOnly();
  }

  public String volume() {
    return record.getVolume();
  }

  /**
   * Stops the renewals, releases the volume if the session is still live, and ends the session.
   * Data that is not written back by then is lost.
   */
  @Override
  public void close() {
    beginClosing();
    closing.countDown();
    try {
      renewalsEnded.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (clock.isOver()) {
      return;
    }
    isGivenBack = true;
    try {
      calls.closeSession();
    } catch (TrivetException e) {
      // Another request of a shared mount may detect the end first.
      if (e.code() != ErrorCode.SESSION_EXPIRED) {
        listener.closeFailed(e);
      }
    } finally {
      clock.end();
    }
  }

  /**
   * Renews the session for its whole TTL, and ends it only here: another process will resume it.
   */
  public void leave() {
    closing.countDown();
    LeaseTerms terms = lastGrant.terms();
    LeaseTerms longest =
        terms == null ? null : terms.toBuilder().setMillis(record.getTtlMillis()).build();
    var _ = renew(longest, SessionGrant.RESUME_ATTEMPT);
    isGivenBack = true;
    clock.end();
  }

  /** Makes one attempt to renew the session, and returns whether it has succeeded. */
  public boolean renewNow() {
    return renew(lastGrant.terms(), SessionGrant.RESUME_ATTEMPT);
  }

  private void renewUntilOver() {
    Duration took = Duration.ZERO;
    try {
      Duration pause = untilRenewal();
      while (!closing.await(pause.toNanos(), TimeUnit.NANOSECONDS) && !clock.isOver()) {
        long began = System.nanoTime();
        boolean isRenewed = renew(lastGrant.terms(), lastGrant.renewalLimit(took));
        took = Duration.ofNanos(System.nanoTime() - began);
        pause = isRenewed ? untilRenewal() : SessionGrant.RETRY_PAUSE;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      // However this thread ended, the session is no longer renewed.
      if (closing.getCount() > 0) {
        clock.end();
        listener.lost();
      }
      renewalsEnded.countDown();
    }
  }

  private Duration untilRenewal() {
    SessionGrant grant = lastGrant;
    return grant.renewalInterval().minusNanos(clock.now() - grant.sentNanos());
  }

  private boolean renew(@Nullable LeaseTerms terms, Duration limit) {
    try {
      RenewalAcknowledgements feed = acknowledgements;
      long acknowledged = feed == null ? 0 : feed.acknowledgeable();
      SessionGrant grant =
          SessionGrant.renew(
              channel,
              lastGrant.renewal(terms).setAcknowledged(acknowledged).setFlushed(flushed).build(),
              SessionGrant.options(renewals, limit),
              clock::now);
      lastGrant = grant;
      featureLevel = grant.response().getFeatureLevel();
      listener.renewed(grant.response());
      renewedNanos = grant.sentNanos();
      rejectedNanos = null;
      clock.renewed(grant.sentNanos(), grant.length());
      lockoutNanos = null;
      if (feed != null) {
        feed.committed(acknowledged);
      }
      long request = grant.session().getFlushRequest();
      if (request > flushed && isFlushing.compareAndSet(false, true)) {
        Thread.ofPlatform().daemon().name("volume-flush").start(() -> serveFlush(request));
      }
      return true;
    } catch (TrivetException e) {
      if (SessionRetries.isOutage(e.code()) || retries.waitsOut(e.code())) {
        rejectedNanos = null;
      } else if (rejectedNanos == null) {
        rejectedNanos = clock.now();
      }
      switch (e.code()) {
        case SESSION_EXPIRED, VOLUME_NOT_FOUND -> clock.end();
        default -> report(e);
      }
      return false;
    }
  }

  private void serveFlush(long request) {
    try {
      flush.run();
    } catch (TrivetException _) {
      // The writes stay buffered, and their own write-back reports this. Waiting would not help.
    } finally {
      flushed = request;
      isFlushing.set(false);
    }
    if (closing.getCount() > 0 && !clock.isOver()) {
      var _ = renewNow();
    }
  }

  private void report(TrivetException failure) {
    if (SessionRetries.isLockout(failure.code())) {
      Long reported = lockoutNanos;
      if (reported != null && clock.now() - reported < LOCKOUT_REPORT_NANOS) {
        return;
      }
      lockoutNanos = clock.now();
    }
    listener.renewalFailed(failure);
  }
}
