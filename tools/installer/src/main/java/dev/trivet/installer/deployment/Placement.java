package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the server of each node. A label that exists is never moved: the node's data is there.
 */
public final class Placement {
  private Placement() {}

  /**
   * Returns the three servers, in the order of the nodes.
   *
   * @param named the servers that the operator gave, which are preferred
   * @throws TrivetException CHECK_FAILED if there are too few, or a labelled server is unusable
   */
  static List<Server> choose(Deployment deployment, List<Server> named) {
    Deque<Server> free = new ArrayDeque<>();
    for (Server server :
        Stream.concat(named.stream(), deployment.usableServers().stream()).toList()) {
      SwarmNode node = server.node();
      server.requireUsable();
      if ((node == null || !node.label(Deployment.LABEL).matches(Deployment.NUMBER))
          && free.stream().noneMatch(other -> isSame(other, server))) {
        free.add(server);
      }
    }
    List<Server> chosen = new ArrayList<>();
    for (int number : Deployment.NUMBERS) {
      labelled(deployment, number, named)
          .or(() -> Optional.ofNullable(free.poll()))
          .ifPresent(chosen::add);
    }
    if (chosen.size() < Deployment.NUMBERS.size()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "Trivet needs three servers, but there %s only %s; give the address of another, as in 'trivet swarm install ADDRESS...'"
              .formatted(
                  chosen.size() == 1 ? "is" : "are",
                  chosen.stream().map(Server::toString).collect(Collectors.joining(" and "))));
    }
    return chosen;
  }

  public static boolean isSame(Server one, Server other) {
    return one.address().equals(other.address())
        || (one.node() != null && one.id().equals(other.id()));
  }

  private static Optional<Server> labelled(Deployment deployment, int number, List<Server> named) {
    List<SwarmNode> labelled = deployment.labelled(number);
    String replace =
        "run 'trivet swarm replace-server %s SERVER' if it is lost"
            .formatted(Deployment.memberName(number));
    boolean exists = deployment.nodes().containsKey(number);
    if (labelled.size() > 1) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%d servers have the label trivet=%d; leave it only on the one with that node's data"
              .formatted(labelled.size(), number));
    }
    if (labelled.isEmpty() && exists) {
      throw ErrorCode.CHECK_FAILED.exception(
          "no server has the label trivet=%d; put it back on %s, or %s"
              .formatted(number, deployment.host(number), replace));
    }
    if (labelled.isEmpty()) {
      return Optional.empty();
    }
    SwarmNode node = labelled.getFirst();
    if (!node.isUsable()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s has the label trivet=%d, but is '%s' in the swarm; bring it back, or %s"
              .formatted(Server.of(node), number, node.state(), replace));
    }
    return exists
        ? Optional.of(new Server(deployment.host(number), node))
        : named.stream()
            .filter(server -> server.id().equals(node.id()))
            .findFirst()
            .or(() -> Optional.of(Server.of(node)));
  }
}
