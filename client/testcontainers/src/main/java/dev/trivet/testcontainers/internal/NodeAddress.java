package dev.trivet.testcontainers.internal;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;

/**
 * Where a test reaches a node. The ports are the same inside and outside its container.
 *
 * <p>Docker cannot choose them: it would choose others at each restart, and a node must know its
 * address, because clients follow it to the leader.
 */
public record NodeAddress(String host, int clientPort, int s3Port) {
  /** Below the ports of outgoing connections, which could take that of a stopped node. */
  private static final int FIRST_PORT = 20_000;

  private static final int PORTS = 10_000;
  private static final AtomicLong NEXT = new AtomicLong(ThreadLocalRandom.current().nextInt(PORTS));

  /** Ports on the Docker host that this JVM has not used yet. Another program may have them. */
  public static NodeAddress next() {
    int port = FIRST_PORT + (int) (NEXT.getAndAdd(2) % PORTS);
    return new NodeAddress(DockerClientFactory.instance().dockerHostIpAddress(), port, port + 1);
  }

  public String endpoint() {
    return host + ":" + clientPort;
  }

  public URI s3Endpoint() {
    return URI.create("http://" + host + ":" + s3Port);
  }

  /** The same ports, under the name that other containers of its network know. */
  public NodeAddress inNetworkOf(GenericContainer<?> container) {
    if (container.getNetwork() == null) {
      throw new IllegalStateException("the node has no network: call withNetwork() before start()");
    }
    return new NodeAddress(container.getNetworkAliases().getLast(), clientPort, s3Port);
  }

  /** Makes a container run a node at this address. */
  public void serveIn(GenericContainer<?> container, String name, List<String> options) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "serve",
                "--name=" + name,
                "--data=/var/lib/trivet",
                "--bind=0.0.0.0",
                "--client=" + endpoint(),
                "--s3=" + host + ":" + s3Port));
    command.addAll(options);
    // The image's form of --insecure, which older images ignore.
    container.addEnv("TRIVET_STACK_INSECURE", "true");
    container.setCommand(command.toArray(String[]::new));
    container.setPortBindings(List.of(clientPort + ":" + clientPort, s3Port + ":" + s3Port));
  }
}
