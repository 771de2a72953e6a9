package dev.trivet.driver.docker.failover;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.proto.services.Footprint;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Whether this manager has lately reached a cluster with a quorum, and what it learnt there. One
 * that has not may be cut off itself, and its tasks could not mount a volume. Thread-safe.
 */
final class ClusterContact {
  private static final Duration VALID = Duration.ofMillis(2_500);

  /**
   * When a manager's network returns, a server can respond a second later than the cluster, because
   * of ARP. Where other managers must agree, their votes cover that time.
   */
  private static final Duration SETTLED = Duration.ofSeconds(2);

  private record Response(Map<String, Footprint> footprints, long requestedNanos) {}

  private final LongSupplier nanoTime;

  @GuardedBy("this") private @Nullable Response latest;

  /** When the first response after the last gap arrived. */
  @GuardedBy("this") private long sinceNanos;

  ClusterContact(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  synchronized void record(Map<String, Footprint> footprints, long requestedNanos) {
    if (latest == null || requestedNanos - latest.requestedNanos() >= VALID.toNanos()) {
      sinceNanos = nanoTime.getAsLong();
    }
    latest = new Response(footprints, requestedNanos);
  }

  /** The services' footprints; empty while this manager must evict no server. */
  synchronized Optional<Map<String, Footprint>> footprints(boolean isOnlyManager) {
    long now = nanoTime.getAsLong();
    return Optional.ofNullable(latest)
        .filter(response -> now - response.requestedNanos() < VALID.toNanos())
        .filter(_ -> hasSettled(now) || !isOnlyManager)
        .map(Response::footprints);
  }

  private synchronized boolean hasSettled(long nowNanos) {
    return nowNanos - sinceNanos >= SETTLED.toNanos();
  }
}
