package dev.trivet.client.internal.routing;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Map;

/**
 * Chooses the nearest endpoint from the last few probes. On a busy server, waiting for a core takes
 * longer than the network does, so one probe alone can make the local node look distant.
 * Thread-safe.
 */
final class RoundTrips {
  static final long UNREACHABLE = Long.MAX_VALUE;
  static final int PROBES = 6;

  /** A smaller advantage, or one below a tenth, is noise. */
  private static final long MARGIN_NANOS = 50_000;

  /** A node that has slowed down by more than this is ranked by its last probe. */
  private static final long MAX_NOISE_NANOS = 10_000_000;

  private final Deque<Map<String, Long>> probes = new ArrayDeque<>();

  /**
   * Adds a probe, and returns the endpoint that is clearly nearer than the leader, or else "".
   *
   * @param probe the shortest round trip to each endpoint, in nanoseconds
   */
  synchronized String add(Map<String, Long> probe, String leader) {
    if (probes.size() == PROBES) {
      probes.removeFirst();
    }
    probes.addLast(Map.copyOf(probe));
    String best = Collections.min(probe.keySet(), Comparator.comparingLong(this::estimate));
    return estimate(leader) - estimate(best) > MARGIN_NANOS + estimate(best) / 10 ? best : "";
  }

  private long estimate(String endpoint) {
    long last = probes.getLast().getOrDefault(endpoint, UNREACHABLE);
    long shortest = last;
    for (Map<String, Long> probe : probes) {
      shortest = Math.min(shortest, probe.getOrDefault(endpoint, UNREACHABLE));
    }
    return last - shortest > MAX_NOISE_NANOS ? last : shortest;
  }
}
