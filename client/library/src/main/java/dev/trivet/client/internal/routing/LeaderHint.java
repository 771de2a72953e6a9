package dev.trivet.client.internal.routing;

import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The last reported address of the leader as "host:port", or empty. A stale hint makes a call
 * slower, never wrong. Written by any call's interceptor and read by the load balancer.
 */
public final class LeaderHint {
  private volatile @Nullable TrivetException unreachable;

  public static final CallOptions.Key<LeaderHint> OPTION =
      CallOptions.Key.createWithDefault("trivet-leader-hint", new LeaderHint());

  /** After a recovery the former leader may be the only node that serves, so it is tried again. */
  private static final long AVOID_NANOS = Duration.ofSeconds(5).toNanos();

  private final LongSupplier nanoTime;
  private volatile String address = "";

  /** When each address last failed to respond. */
  private final Map<String, Long> silentSinceNanos = new ConcurrentHashMap<>();

  public LeaderHint() {
    this(System::nanoTime);
  }

  LeaderHint(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  String address() {
    return address;
  }

  /** Whether a node failed to respond within the last seconds. Calls avoid it. */
  boolean isSilent(String node) {
    Long since = silentSinceNanos.get(node);
    return since != null && nanoTime.getAsLong() - since < AVOID_NANOS;
  }

  /**
   * Records "name=host:port" from response metadata. Anything else means that there is no leader.
   */
  public void learn(String nameAndAddress) {
    int equals = nameAndAddress.indexOf('=');
    String claimed = equals < 0 ? "" : nameAndAddress.substring(equals + 1);
    address = Endpoint.isValid(claimed) ? claimed : "";
  }

  /** Records that the leader did not respond. */
  public void forget() {
    markSilent(address);
  }

  /**
   * Returns an action that records that the present leader did not respond. Unlike {@link #forget},
   * it spares a leader that is learned in between.
   */
  public Runnable forgetLater() {
    String called = address;
    return () -> markSilent(called);
  }

  void markSilent(String node) {
    long now = nanoTime.getAsLong();
    silentSinceNanos.values().removeIf(since -> now - since >= AVOID_NANOS);
    silentSinceNanos.put(node, now);
    if (address.equals(node)) {
      address = "";
    }
  }

  /** The last error of a call that found no node to connect to; null if there was none. */
  public @Nullable TrivetException lastUnreachable() {
    return unreachable;
  }

  public void noteUnreachable(TrivetException error) {
    unreachable = error;
  }
}
