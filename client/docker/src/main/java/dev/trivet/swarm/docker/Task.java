package dev.trivet.swarm.docker;

import java.util.Set;

/**
 * One attempt to run a service's container.
 *
 * @deprecated Trivet uses the class of the same name in {@code internal.api}, which checks the
 *     responses.
 */
@Deprecated
public record Task(Json json) {
  public String id() {
    return json.text("ID");
  }

  public String nodeId() {
    return json.text("NodeID");
  }

  public String state() {
    return json.text("Status", "State");
  }

  /** Whether the swarm still wants it to run. A task on a lost server keeps its last state. */
  public boolean isWanted() {
    return Set.of("ready", "running").contains(json.text("DesiredState"));
  }

  /** With a health check, a task runs only after the first check has passed. */
  public boolean isRunning() {
    return isWanted() && state().equals("running");
  }

  public boolean hasEnded() {
    return Set.of("complete", "failed", "rejected").contains(state());
  }

  /** The state, with Docker's error if there is one. */
  public String describe() {
    String error = json.text("Status", "Err");
    return error.isEmpty() ? state() : state() + " (" + error + ")";
  }
}
