package dev.trivet.client.internal.frames;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a client away from a node whose TLS handshakes time out, because each further attempt takes
 * CPU time that the node needs to recover. One timeout has no effect. Times are those of {@link
 * System#nanoTime}. Thread-safe.
 */
final class HandshakeBackoff {
  private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(4);
  private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * @param pauseNanos before jitter
   */
  private record Timeout(long atNanos, long pauseNanos, long untilNanos) {}

  /** The last timeout of each endpoint that has had no handshake since. */
  @GuardedBy("this") private final Map<String, Timeout> timeouts = new HashMap<>();

  synchronized boolean isPaused(String endpoint, long now) {
    timeouts.values().removeIf(timeout -> now - timeout.atNanos() > MEMORY_NANOS);
    Timeout last = timeouts.get(endpoint);
    return last != null && last.untilNanos() - now > 0;
  }

  /** Attempts that overlap count as one. */
  synchronized void timedOut(String endpoint, long began, long now) {
    Timeout last = timeouts.get(endpoint);
    if (last == null) {
      timeouts.put(endpoint, new Timeout(now, 0, now));
    } else if (began - last.atNanos() >= 0) {
      long pause = Math.min(Math.max(FIRST_NANOS, 2 * last.pauseNanos()), LONGEST_NANOS);
      long until = now + ThreadLocalRandom.current().nextLong(pause / 2, pause);
      timeouts.put(endpoint, new Timeout(now, pause, until));
    }
  }

  synchronized void succeeded(String endpoint) {
    timeouts.remove(endpoint);
  }
}
