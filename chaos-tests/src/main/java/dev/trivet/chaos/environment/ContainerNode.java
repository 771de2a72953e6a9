package dev.trivet.chaos.environment;

import com.github.dockerjava.api.command.InspectContainerResponse.ContainerState;
import dev.trivet.testcontainers.internal.NodeContainer;
import java.io.IOException;

/** A node in a container, which is created at the first start and reused for later ones. */
final class ContainerNode implements Node {
  private final String name;
  private final String endpoint;
  private final NodeContainer container;
  private final EngineCalls calls;

  ContainerNode(NodeContainer container) {
    this.name = container.name();
    this.endpoint = container.address().endpoint();
    this.container = container;
    this.calls = new EngineCalls(name);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String endpoint() {
    return endpoint;
  }

  boolean isCreated() {
    return container.getContainerId() != null;
  }

  @Override
  public boolean isRunning() {
    return isCreated() && Boolean.TRUE.equals(state().getRunning());
  }

  @Override
  public String notReady() {
    return isRunning() ? Software.TRIVET.notReady(endpoint) : "its container is gone";
  }

  @Override
  public void start() throws IOException {
    calls.ask(container::startNode);
  }

  @Override
  public void kill() throws IOException {
    calls.ask(container::kill);
  }

  @Override
  public void pause() throws IOException {
    calls.insist(container::pause);
  }

  @Override
  public void resume() throws IOException {
    calls.insist(container::resume);
  }

  /** Uses the container's state as Docker reports it. */
  @Override
  public Standstill standstill() {
    ContainerState state = state();
    return new Standstill(
        Boolean.TRUE.equals(state.getPaused()), "the engine says: " + state.getStatus());
  }

  void disconnect() throws IOException {
    calls.ask(container::disconnect);
  }

  boolean isDisconnected() {
    return isCreated() && !calls.told(container::isConnected);
  }

  void reconnect() throws IOException {
    calls.insist(container::reconnect);
  }

  /** The container's entire output. */
  String logs() {
    return calls.told(container::getLogs);
  }

  private ContainerState state() {
    return calls.told(() -> container.getCurrentContainerInfo().getState());
  }

  @Override
  public LocalNode local() {
    throw new IllegalStateException(name + " is a container");
  }
}
