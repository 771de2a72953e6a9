package dev.trivet.docker.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmNode;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * How the swarm remembers that Trivet has paused a lost server. The pause and its label change in
 * one update, so any manager can end the pause, and none ends that of an operator.
 */
public final class EvictionLabels {
  private static final String PAUSED = "dev.trivet.evicted";
  private static final String HIDDEN = "dev.trivet.hidden";
  private static final String LAST = "dev.trivet.last-eviction";
  private static final String AVAILABILITY = "Availability";
  private static final String LABELS = "Labels";

  private EvictionLabels() {}

  public static boolean isEvicted(SwarmNode server) {
    return server.labels().containsKey(PAUSED);
  }

  /**
   * Whether swarm gets the server's heartbeats although it does not respond to the managers'
   * probes.
   */
  public static boolean isHidden(SwarmNode server) {
    return server.labels().containsKey(HIDDEN);
  }

  /** Whether {@link #release} would change it. */
  public static boolean isMarked(SwarmNode server) {
    return isEvicted(server) || isHidden(server);
  }

  public static Optional<Instant> lastEviction(SwarmNode server) {
    try {
      return Optional.of(Instant.parse(server.label(LAST)));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }

  /** Pauses a server by its spec, unless it is hidden, or paused or drained already. */
  public static void pause(Json spec, Instant now) {
    if (spec.text(AVAILABILITY).equals("active") && !spec.has(LABELS, HIDDEN)) {
      spec.put(AVAILABILITY, "pause").child(LABELS).put(PAUSED, "true");
      recordTime(spec, now);
    }
  }

  public static void recordTime(Json spec, Instant now) {
    spec.child(LABELS).put(LAST, now.truncatedTo(ChronoUnit.SECONDS));
  }

  /** Ends Trivet's pause, and prevents another until {@link #release}. */
  public static void markHidden(Json spec) {
    release(spec);
    spec.child(LABELS).put(HIDDEN, "true");
  }

  /**
   * Removes Trivet's marks and ends its pause. If an operator has drained the server meanwhile, it
   * stays drained.
   */
  public static void release(Json spec) {
    if (spec.has(LABELS, HIDDEN)) {
      spec.at(LABELS).remove(HIDDEN);
    }
    if (spec.has(LABELS, PAUSED)) {
      spec.at(LABELS).remove(PAUSED);
      if (spec.text(AVAILABILITY).equals("pause")) {
        spec.put(AVAILABILITY, "active");
      }
    }
  }
}
