package dev.trivet.docker.moves;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;

/**
 * What becomes of one task if its server is lost.
 *
 * @param reason a clause about the service that follows "because"; empty unless it is left to swarm
 */
public record Decision(Service service, Task task, Action action, String reason) {
  /** What an eviction does with the task. */
  public enum Action {
    REMOVE,
    /** It probably fits, but that depends on where swarm puts other tasks first. */
    LOOK_AGAIN,
    LEAVE_TO_SWARM
  }
}
