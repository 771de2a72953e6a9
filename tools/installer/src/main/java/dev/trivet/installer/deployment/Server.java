package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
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

  @Override
  public String toString() {
    return node == null ? address : node.hostname() + " (" + address + ")";
  }
}
