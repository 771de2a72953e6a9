package dev.trivet.testcontainers.internal;

import com.github.dockerjava.api.exception.InternalServerErrorException;
import com.github.dockerjava.api.model.ContainerNetwork;
import java.time.Duration;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.AbstractWaitStrategy;
import org.testcontainers.utility.DockerImageName;

/** The container of a cluster's node. Starting it does not wait for the node. */
public final class NodeContainer extends GenericContainer<NodeContainer> {
  private static final long MEMORY_BYTES = 1L << 30;
  private static final Duration FAULT_TIMEOUT = Duration.ofSeconds(30);

  private final String name;
  private final NodeAddress address;
  private final Network peers;

  NodeContainer(DockerImageName image, String name, NodeAddress address, Network peers) {
    super(image);
    this.name = name;
    this.address = address;
    this.peers = peers;
    if (Startup.isLocal(image)) {
      withImagePullPolicy(_ -> false);
    }
    withCreateContainerCmdModifier(create -> {
      if (create.getHostConfig() != null) {
        create.getHostConfig().withMemory(MEMORY_BYTES);
      }
    });
    waitingFor(new NoWait());
  }

  /** No node of a new cluster is ready before all have started. */
  private static final class NoWait extends AbstractWaitStrategy {
    @Override
    protected void waitUntilReady() {}
  }

  public String name() {
    return name;
  }

  public NodeAddress address() {
    return address;
  }

  /** Before it is started, so that a node finds the others from the first moment. */
  @Override
  protected void containerIsCreated(String containerId) {
    connect(containerId);
  }

  /** Creates the container the first time. Later starts keep its data and ports. */
  public void startNode() {
    if (getContainerId() == null) {
      start();
    } else {
      dockerClient.startContainerCmd(getContainerId()).exec();
    }
  }

  /** Sends SIGKILL, and waits until the node is gone. */
  public void kill() {
    dockerClient.killContainerCmd(getContainerId()).exec();
    Startup.await("the end of " + name, FAULT_TIMEOUT, () -> isRunning() ? "it still runs" : "");
  }

  /** Retries, because the kernel cannot freeze a process at every moment. */
  public void pause() {
    Startup.await(
        "the pause of " + name,
        FAULT_TIMEOUT,
        () -> {
          try {
            dockerClient.pauseContainerCmd(getContainerId()).exec();
            return "";
          } catch (InternalServerErrorException e) {
            return e.toString();
          }
        });
  }

  public void resume() {
    dockerClient.unpauseContainerCmd(getContainerId()).exec();
  }

  public boolean isPaused() {
    return Boolean.TRUE.equals(getCurrentContainerInfo().getState().getPaused());
  }

  /** Takes it out of the nodes' network. Clients still reach it. */
  public void disconnect() {
    dockerClient
        .disconnectFromNetworkCmd()
        .withNetworkId(peers.getId())
        .withContainerId(getContainerId())
        .exec();
  }

  /** Does nothing unless it was disconnected. */
  public void reconnect() {
    if (getContainerId() != null && !isConnected()) {
      connect(getContainerId());
    }
  }

  private void connect(String containerId) {
    dockerClient
        .connectToNetworkCmd()
        .withNetworkId(peers.getId())
        .withContainerId(containerId)
        .withContainerNetwork(new ContainerNetwork().withAliases(name))
        .exec();
  }

  /** Whether Docker reports it as connected to the nodes' network, also while it is stopped. */
  public boolean isConnected() {
    return getCurrentContainerInfo().getNetworkSettings().getNetworks().values().stream()
        .anyMatch(network -> network.getAliases() != null && network.getAliases().contains(name));
  }
}
