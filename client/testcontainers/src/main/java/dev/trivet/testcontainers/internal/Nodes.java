package dev.trivet.testcontainers.internal;

import java.util.ArrayList;
import java.util.List;
import org.testcontainers.containers.Network;
import org.testcontainers.utility.DockerImageName;

/**
 * The containers of a cluster, named n1, n2 and so on. They reach each other by name on an internal
 * network. Their ports are published from a second one, so that the first can be disconnected on
 * its own.
 */
public final class Nodes implements AutoCloseable {
  private final Network peers =
      Network.builder().createNetworkCmdModifier(create -> create.withInternal(true)).build();
  private final Network clients = Network.newNetwork();
  private final List<NodeContainer> containers = new ArrayList<>();

  /**
   * Starts nothing yet.
   *
   * @param options further options of {@code trivet serve}
   */
  public Nodes(DockerImageName image, List<NodeAddress> addresses, List<String> options) {
    List<String> members = new ArrayList<>();
    for (NodeAddress address : addresses) {
      String name = "n" + (members.size() + 1);
      members.add("%s=%s:2380/%s:2381/%s".formatted(name, name, name, address.endpoint()));
      containers.add(new NodeContainer(image, name, address, peers).withNetwork(clients));
    }
    for (NodeContainer node : containers) {
      List<String> all = new ArrayList<>(options);
      all.add("--raft=" + node.name() + ":2380");
      all.add("--peer=" + node.name() + ":2381");
      all.add("--initial=" + String.join(",", members));
      node.address().serveIn(node, node.name(), all);
    }
  }

  public List<NodeContainer> containers() {
    return List.copyOf(containers);
  }

  /** Removes the containers, their data and the networks. */
  @Override
  public void close() {
    try (peers;
        clients) {
      containers.forEach(NodeContainer::stop);
    }
  }
}
