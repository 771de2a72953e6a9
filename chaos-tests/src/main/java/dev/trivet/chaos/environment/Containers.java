package dev.trivet.chaos.environment;

import dev.trivet.common.CheckedJvms;
import dev.trivet.testcontainers.internal.NodeAddress;
import dev.trivet.testcontainers.internal.NodeContainer;
import dev.trivet.testcontainers.internal.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.utility.DockerImageName;

/**
 * Runs nodes of the shipped image as containers of one Docker daemon, through Testcontainers.
 *
 * <p>No registry is contacted: if the image is missing, the run fails.
 */
public final class Containers implements Environment {
  private static final String WITHOUT_HELPER = "TESTCONTAINERS_RYUK_DISABLED";

  /** Below the range of ports of outgoing connections. */
  private static final int FIRST_PORT = 23_801;

  private static final int FIRST_S3_PORT = 23_901;

  private final Map<Capability, String> lacking = new EnumMap<>(Capability.class);
  private final List<ContainerNode> nodes = new ArrayList<>();
  private final List<String> s3Endpoints = new ArrayList<>();
  private final Path directory;
  private final Nodes containers;

  /**
   * Starts nothing yet.
   *
   * @param directory the directory for the nodes' logs
   * @param image its local name
   */
  public Containers(Path directory, String image, int size) {
    if (!Boolean.parseBoolean(System.getenv(WITHOUT_HELPER))) {
      throw new IllegalStateException(
          WITHOUT_HELPER + "=true is needed: a helper would be fetched from a registry");
    }
    this.directory = directory;
    for (Capability capability : Capability.values()) {
      lacking.put(capability, "an engine only ends, stops and disconnects its containers");
    }
    lacking.remove(Capability.TRIVET);
    lacking.remove(Capability.PAUSES);
    lacking.remove(Capability.DISCONNECTS);
    String engine = DockerClientFactory.instance().dockerHostIpAddress();
    List<NodeAddress> addresses = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      addresses.add(new NodeAddress(engine, FIRST_PORT + i, FIRST_S3_PORT + i));
    }
    containers = new Nodes(DockerImageName.parse(image), addresses, List.of());
    for (NodeContainer container : containers.containers()) {
      container.addEnv("TRIVET_JVM_OPTIONS", String.join(" ", CheckedJvms.containerFlags()));
      nodes.add(new ContainerNode(container.withImagePullPolicy(_ -> false)));
      s3Endpoints.add(container.address().s3Endpoint().getAuthority());
    }
  }

  @Override
  public String name() {
    return "containers";
  }

  @Override
  public Map<Capability, String> lacking() {
    return Map.copyOf(lacking);
  }

  @Override
  public List<Node> nodes() {
    return List.copyOf(nodes);
  }

  /** These nodes always serve S3. */
  @Override
  public List<String> enableS3() {
    return List.copyOf(s3Endpoints);
  }

  @Override
  public Network network() {
    return new EngineNetwork();
  }

  @Override
  public void startAll() throws IOException {
    for (ContainerNode node : nodes) {
      node.start();
    }
  }

  @Override
  public List<String> failedAssertions() throws IOException {
    List<String> failures = new ArrayList<>(Environment.super.failedAssertions());
    for (ContainerNode node : nodes) {
      String log = node.isCreated() ? node.logs() : "";
      if (log.contains(CheckedJvms.FAILURE)) {
        failures.add("an assertion failed in " + node.name() + CheckedJvms.describe(log));
      }
    }
    return failures;
  }

  @Override
  public void close() throws IOException {
    try (containers) {
      Each.of(nodes, this::saveLog);
    }
  }

  private void saveLog(ContainerNode node) throws IOException {
    if (node.isCreated()) {
      Files.writeString(directory.resolve(node.name() + ".log"), node.logs());
    }
  }

  /** The network between the containers. A container is either connected to it or not. */
  private final class EngineNetwork implements Network {
    @Override
    public void disconnect(Node node) throws IOException {
      container(node).disconnect();
    }

    @Override
    public void heal() throws IOException {
      Each.of(nodes, ContainerNode::reconnect);
    }

    /** As the Docker daemon reports it. */
    @Override
    public Touched touched() {
      List<String> outside =
          nodes.stream().filter(ContainerNode::isDisconnected).map(ContainerNode::name).toList();
      return new Touched(outside.size(), outside + " not in the nodes' network");
    }

    private ContainerNode container(Node node) {
      return nodes.stream()
          .filter(node::equals)
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException(node.name() + " is no container here"));
    }
  }
}
