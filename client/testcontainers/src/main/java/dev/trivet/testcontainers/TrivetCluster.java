package dev.trivet.testcontainers;

import dev.trivet.client.Cluster;
import dev.trivet.client.ClusterHealth;
import dev.trivet.client.TrivetClient;
import dev.trivet.testcontainers.internal.NodeAddress;
import dev.trivet.testcontainers.internal.NodeContainer;
import dev.trivet.testcontainers.internal.Nodes;
import dev.trivet.testcontainers.internal.Startup;
import dev.trivet.testcontainers.internal.TestAccess;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.Network;
import org.testcontainers.lifecycle.Startable;
import org.testcontainers.utility.DockerImageName;

/**
 * Three Trivet nodes, for testing how a service behaves when one fails.
 *
 * <pre>{@code
 * try (TrivetCluster trivet = new TrivetCluster()) {
 *   trivet.start();
 *   trivet.kill(trivet.awaitLeader());
 *   trivet.getClient().keys().put("greeting", "hello");
 * }
 * }</pre>
 *
 * <p>The nodes are named n1, n2 and n3, and keep their data and endpoints until {@link #stop}.
 * Repeating a fault has no effect. Waits throw {@link IllegalStateException} after three minutes.
 * Once the cluster has started, any thread may call the getters, and one at a time may inject
 * faults.
 */
public final class TrivetCluster implements Startable {
  private static final int SIZE = 3;

  private final DockerImageName image;
  private final List<String> options = new ArrayList<>();
  private @Nullable Network network;
  private @Nullable Nodes nodes;
  private @Nullable TestAccess access;

  /** Uses the local image {@code trivet}, in this library's version. */
  public TrivetCluster() {
    this(Startup.IMAGE);
  }

  /** Uses another image. It is pulled only if its name has a slash. */
  public TrivetCluster(String image) {
    this(DockerImageName.parse(image.strip()));
  }

  /** As {@link #TrivetCluster(String)}. */
  public TrivetCluster(DockerImageName image) {
    this.image = image;
  }

  /** Adds options of {@code trivet serve} for every node. */
  public TrivetCluster withOptions(String... more) {
    options.addAll(List.of(more));
    return this;
  }

  /** Lets the containers of a network reach the nodes. The caller closes it after the cluster. */
  public TrivetCluster withNetwork(Network shared) {
    network = shared;
    return this;
  }

  /** Returns when the cluster is healthy. Does nothing if it has started already. */
  @Override
  public void start() {
    if (access == null) {
      Startup.requireImage(image);
      Startup.withFreePorts(this::startOnce, this::stop);
    }
  }

  private void startOnce() {
    nodes = new Nodes(image, Stream.generate(NodeAddress::next).limit(SIZE).toList(), options);
    for (NodeContainer node : containers()) {
      if (network != null) {
        node.withNetwork(network);
      }
      node.startNode();
    }
    awaitReady();
    access = TestAccess.open(getEndpoints());
    awaitHealthy();
  }

  /** Closes the client, and removes the containers with their data. */
  @Override
  public void stop() {
    if (access != null) {
      access.client().close();
      access = null;
    }
    if (nodes != null) {
      nodes.close();
      nodes = null;
    }
  }

  /** The names of the nodes, in the order of their endpoints. */
  public List<String> getNodes() {
    return each(NodeContainer::name);
  }

  /** The client ports as "host:port", for Trivet's and etcd's clients. */
  public List<String> getEndpoints() {
    return each(node -> node.address().endpoint());
  }

  /** Each node's S3 API. Clients must use path style. */
  public List<URI> getS3Endpoints() {
    return each(node -> node.address().s3Endpoint());
  }

  /** As {@link #getEndpoints}, for a container in the network of {@link #withNetwork}. */
  public List<String> getNetworkEndpoints() {
    return each(node -> networkAddress(node).endpoint());
  }

  /** As {@link #getS3Endpoints}, for a container in that network. */
  public List<URI> getNetworkS3Endpoints() {
    return each(node -> networkAddress(node).s3Endpoint());
  }

  /** A client with a timeout of 30 seconds. {@link #stop} closes it. */
  public TrivetClient getClient() {
    return access().client();
  }

  /** The id of an S3 access key that may do everything. */
  public String getAccessKey() {
    return access().key().getAccessKeyId();
  }

  /** The secret of {@link #getAccessKey}. */
  public String getSecretKey() {
    return access().key().getSecretAccessKey();
  }

  /** Everything that a node has logged, over all of its restarts. */
  public String getLogs(String node) {
    return container(node).getLogs();
  }

  /** Ends a node with SIGKILL. */
  public void kill(String node) {
    if (container(node).isRunning()) {
      container(node).kill();
    }
  }

  /** Kills a node if it runs, and starts it with its data. It does not wait for the node. */
  public void restart(String node) {
    kill(node);
    container(node).startNode();
  }

  /** Freezes a running node. Its connections stay open, but it does not respond. */
  public void pause(String node) {
    if (!container(node).isPaused()) {
      container(node).pause();
    }
  }

  /** Lets a paused node continue. */
  public void resume(String node) {
    if (container(node).isPaused()) {
      container(node).resume();
    }
  }

  /** Partitions a node from the other nodes. Clients still reach it. */
  public void disconnect(String node) {
    if (container(node).isConnected()) {
      container(node).disconnect();
    }
  }

  /** Ends a node's partition. */
  public void reconnect(String node) {
    container(node).reconnect();
  }

  /** Waits for a leader that is not killed, paused or disconnected, and returns its name. */
  public String awaitLeader() {
    String[] leader = {""};
    Startup.await(
        "a leader",
        Startup.TIMEOUT,
        () -> {
          List<NodeContainer> intact =
              containers().stream().filter(TrivetCluster::isIntact).toList();
          if (intact.size() <= SIZE / 2) {
            throw new IllegalStateException(
                "there is no leader while two nodes are killed, paused or disconnected");
          }
          // The shared client may be talking to a node that is partitioned.
          try (TrivetClient client = TrivetClient.connect(intact.getFirst().address().endpoint())) {
            leader[0] = client.cluster().status().getLeader();
          }
          return intact.stream().anyMatch(node -> node.name().equals(leader[0]))
              ? ""
              : "none is elected";
        });
    return leader[0];
  }

  /** Waits until every node has caught up, so that the cluster can lose any one of them. */
  public void awaitHealthy() {
    for (NodeContainer node : containers()) {
      if (!isIntact(node)) {
        throw new IllegalStateException(node.name() + " is still stopped, paused or disconnected");
      }
    }
    awaitReady();
    Cluster cluster = getClient().cluster();
    long index = cluster.status().getCommittedIndex();
    Startup.await(
        "a healthy cluster",
        Startup.TIMEOUT,
        () -> String.join("; ", ClusterHealth.problems(cluster.status(), index)));
  }

  private void awaitReady() {
    containers().forEach(node -> Startup.awaitReady(node, node.address(), Startup.TIMEOUT));
  }

  private static boolean isIntact(NodeContainer node) {
    return node.isRunning() && !node.isPaused() && node.isConnected();
  }

  private NodeAddress networkAddress(NodeContainer node) {
    if (network == null) {
      throw new IllegalStateException(
          "the cluster has no network: call withNetwork() before start()");
    }
    return node.address().inNetworkOf(node);
  }

  private NodeContainer container(String name) {
    return containers().stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "no node is named '" + name + "'; the nodes are " + getNodes()));
  }

  private <T> List<T> each(Function<NodeContainer, T> property) {
    return containers().stream().map(property).toList();
  }

  private List<NodeContainer> containers() {
    return nodes().containers();
  }

  private Nodes nodes() {
    if (nodes == null) {
      throw new IllegalStateException("the cluster is not running: call start() first");
    }
    return nodes;
  }

  private TestAccess access() {
    if (access == null) {
      throw new IllegalStateException("the cluster is not running: call start() first");
    }
    return access;
  }
}
