package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Duration;

/**
 * The settings of a whole swarm.
 *
 * @param heartbeat at which servers report to the leader; zero if none is set
 * @param managerToken lets a server join as a manager
 * @param workerToken lets a server join as a worker
 */
public record SwarmSettings(Duration heartbeat, String managerToken, String workerToken) {
  public static SwarmSettings parse(Json json) {
    Document swarm = Document.of("swarm", json);
    return new SwarmSettings(
        Duration.ofNanos(swarm.numberOrZero("Spec", "Dispatcher", "HeartbeatPeriod")),
        swarm.text("JoinTokens", "Manager"),
        swarm.text("JoinTokens", "Worker"));
  }

  /** The tokens are secret. */
  @Override
  public String toString() {
    return "heartbeat " + heartbeat;
  }
}
