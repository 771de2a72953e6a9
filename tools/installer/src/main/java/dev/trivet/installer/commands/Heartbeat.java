package dev.trivet.installer.commands;

import dev.trivet.installer.deployment.SwarmSession;
import java.time.Duration;
import java.util.Optional;

/**
 * The interval at which servers report to the swarm's leader. The leader evicts a server that is
 * late: it marks the server as down and replaces all its tasks. With an interval h, of which
 * swarmkit takes up to 0.5 s at random, a healthy server must survive two events:
 *
 * <ul>
 *   <li>A new leader waits 6 h. A server may spend 5 s on a request to the old one, and then back
 *       off for 8 s, and must be able to do so twice.
 *   <li>A leader waits 3 h after a heartbeat, so 2 h after the next one is due. Its timers also run
 *       while it stalls, and it stays the leader until an election, which starts within 19 s.
 * </ul>
 */
public final class Heartbeat {
  private static final Duration MINIMUM = Duration.ofSeconds(10);

  private Heartbeat() {}

  /** A longer interval stays as it is. */
  public static void raise(SwarmSession session) {
    if (!session.hasSwarm() || isTooShort(session)) {
      session
          .progress()
          .change(
              "set the swarm's heartbeat to %d s, so that it does not evict healthy servers"
                  .formatted(MINIMUM.toSeconds()),
              () ->
                  session
                      .swarm()
                      .updateSwarm(spec ->
                          spec.child("Dispatcher").put("HeartbeatPeriod", MINIMUM.toNanos())));
    }
  }

  /** For {@code trivet swarm status}. */
  public static Optional<String> problem(SwarmSession session) {
    return isTooShort(session)
        ? Optional.of(
            ("the swarm's heartbeat is shorter than %1$d s, so a lost or overloaded manager can make it restart"
                    + " everything on a healthy server; run 'docker swarm update --dispatcher-heartbeat %1$ds'")
                .formatted(MINIMUM.toSeconds()))
        : Optional.empty();
  }

  private static boolean isTooShort(SwarmSession session) {
    return session.swarm().settings().heartbeat().compareTo(MINIMUM) < 0;
  }
}
