package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * A machine with Docker.
 *
 * @param node null while it is not in the swarm
 */
public record Server(String address, @Nullable SwarmNode node) {
  public static Server of(SwarmNode node) {
    return new Server(node.address(), node);
  }

  /** Its id in the swarm; empty while it has none. */
  public String id() {
    return node == null ? "" : node.id();
  }

  /** Throws CHECK_FAILED if it is in the swarm, and the swarm would start no task on it. */
  public void requireUsable() {
    if (node != null && !node.isUsable()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s is '%s' in the swarm; it must be ready and active".formatted(this, node.state()));
    }
  }

  @Override
  public String toString() {
    return node == null ? address : node.hostname() + " (" + address + ")";
  }
}
