package dev.trivet.driver.docker.failover;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * For how long each server has not responded to this one. It counts probes instead of reading a
 * clock, so a stall of this process makes no other server look silent. Thread-safe.
 */
final class ProbeTracker {
  static final Duration PROBE_INTERVAL = Duration.ofMillis(250);

  /** The probes since the last response. A server that has never responded has no entry. */
  @GuardedBy("this") private final Map<String, Long> unanswered = new HashMap<>();

  synchronized void recordProbe(String server) {
    unanswered.computeIfPresent(server, (_, count) -> count + 1);
  }

  synchronized void recordResponse(String server) {
    unanswered.put(server, 0L);
  }

  synchronized void retain(Set<String> servers) {
    unanswered.keySet().retainAll(servers);
  }

  synchronized boolean hasEverResponded(String server) {
    return unanswered.containsKey(server);
  }

  synchronized boolean isResponding(String server) {
    return hasEverResponded(server) && of(server).isZero();
  }

  /**
   * The time between the first and the last probe that have had an interval for their response. It
   * is zero for a server that has never responded, because a firewall may hide a healthy one.
   */
  synchronized Duration of(String server) {
    return PROBE_INTERVAL.multipliedBy(Math.max(0, unanswered.getOrDefault(server, 0L) - 2));
  }
}
