package dev.trivet.nio.internal.vfs;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.threads.Threads;
import java.io.IOException;
import java.nio.file.ClosedFileSystemException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current session of a volume. One that has ended is replaced as a whole, when the program next
 * wants the volume: an idle program should not take it from others. Thread-safe.
 */
final class Sessions {
  private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(500);

  /** One attempt to open a session, which all waiting calls share. */
  private static final class Attempt {
    final CountDownLatch ended = new CountDownLatch(1);
    volatile @Nullable TrivetException failure;
  }

  private final TrivetClient client;
  private final String name;
  private final VolumeSettings settings;
  private final Watches watches;
  private final Losses losses;
  private final Calls waits = new Calls();

  /** These are written under the monitor. */
  private volatile Session current;

  private volatile boolean isClosed;

  /** Of the last attempt; null if it has succeeded. */
  private volatile @Nullable TrivetException failure;

  @GuardedBy("this") private @Nullable Attempt running;

  @GuardedBy("this") private int reopenings;

  /** Opens the first session. */
  Sessions(
      TrivetClient client, String name, VolumeSettings settings, Watches watches, Losses losses)
      throws IOException {
    this.client = client;
    this.name = name;
    this.settings = settings;
    this.watches = watches;
    this.losses = losses;
    this.current = Session.open(client, name, settings, watches, losses);
  }

  /** It may have ended. */
  Session current() {
    return current;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** A temporary snapshot ends with its session, and a new one would show another instant. */
  private boolean reopens() {
    return settings.reopens() && !name.strip().endsWith("@now");
  }

  /** The current session, after waiting for a new one if it has ended. */
  Session live(long began) throws IOException {
    while (true) {
      Session session = current;
      if (isClosed) {
        throw new ClosedFileSystemException();
      }
      if (!session.isOver()) {
        return session;
      }
      if (!reopens()) {
        throw ErrorCode.SESSION_EXPIRED.exception(
            "the session has ended; close the file system and open it again");
      }
      Attempt attempt = maybeReopen();
      if (attempt != null) {
        await(attempt, began);
      }
    }
  }

  private void await(Attempt attempt, long began) throws IOException {
    Caller.Wait<Boolean> wait =
        () -> {
          attempt.ended.await();
          return true;
        };
    waits.run(
        Calls.Kind.QUERY, began, settings.timeout(), isAbandoned -> Caller.await(wait), any -> {});
    TrivetException failed = attempt.failure;
    // The attempt may have begun long before this call, whose own timeout counts.
    if (failed != null && failed.code() != ErrorCode.DEADLINE_EXCEEDED) {
      throw failed.code().exception(describe(failed), failed);
    }
  }

  private static String describe(TrivetException failure) {
    return "the session has ended, and opening a new one failed: " + failure.getMessage();
  }

  /** Returns false if the volume is closed, or its session has ended for good. Does not block. */
  boolean keepOpen() {
    if (current.isOver()) {
      maybeReopen();
    }
    return !isClosed && (reopens() || !current.isOver());
  }

  /** Null if no new session is wanted. */
  private synchronized @Nullable Attempt maybeReopen() {
    if (running == null && !isClosed && reopens() && current.isOver()) {
      Attempt attempt = new Attempt();
      Threads.start("volume-reopen", () -> reopen(attempt));
      running = attempt;
    }
    return running;
  }

  private void reopen(Attempt attempt) {
    Session next = null;
    try {
      if (failure == null) {
        current.outcome();
        current.close(System.nanoTime());
      } else {
        Session.pause(PAUSE_AFTER_FAILURE);
      }
      next = Session.open(client, name, settings, watches, losses);
    } catch (TrivetException e) {
      attempt.failure = e;
    } catch (IOException | RuntimeException e) {
      attempt.failure = ErrorCode.INTERNAL.exception(e.toString(), e);
    } finally {
      finish(attempt, next);
    }
  }

  private void finish(Attempt attempt, @Nullable Session next) {
    TrivetException earlier = failure;
    TrivetException failed = attempt.failure;
    boolean isUsed;
    synchronized (this) {
      running = null;
      failure = failed;
      isUsed = !isClosed;
      if (next != null && isUsed) {
        current = next;
        reopenings++;
      }
    }
    attempt.ended.countDown();
    if (next != null && isUsed) {
      LOG.info("volume {} has a new session", name);
      watches.reportGap();
    } else if (next != null) {
      next.close(System.nanoTime());
    } else if (failed != null && isUsed && (earlier == null || earlier.code() != failed.code())) {
      LOG.warn("volume {}: {}", name, describe(failed));
    }
  }

  /** Starts a new session if one is needed. Does not wait for the cluster. */
  Health health() {
    Session session = current;
    if (!isClosed && session.isOver()) {
      session.outcome();
      maybeReopen();
    }
    TrivetException failed = failure;
    if (isClosed) {
      return health(Health.State.CLOSED, "the file system is closed");
    }
    if (session.isCertain()) {
      return health(Health.State.CONNECTED, "");
    }
    if (!session.isOver()) {
      return health(
          Health.State.DISCONNECTED,
          session.core.session().isLockedOut()
              ? "the cluster rejects the client's credentials"
              : "the cluster has not renewed the session");
    }
    return health(
        reopens() ? Health.State.REOPENING : Health.State.ENDED,
        failed == null ? "the session has ended" : describe(failed));
  }

  private synchronized Health health(Health.State state, String problem) {
    return new Health(state, problem, reopenings, losses.sessions());
  }

  /** Opens no further session, and returns the last one for the caller to close. */
  synchronized Session stop() {
    isClosed = true;
    return current;
  }
}
