package dev.trivet.testcontainers;

import dev.trivet.client.TrivetClient;
import dev.trivet.testcontainers.internal.NodeAddress;
import dev.trivet.testcontainers.internal.Startup;
import dev.trivet.testcontainers.internal.TestAccess;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.AbstractWaitStrategy;
import org.testcontainers.utility.DockerImageName;

/**
 * One Trivet node for a test, with a client, an S3 endpoint and an access key.
 *
 * <pre>{@code
 * try (TrivetContainer trivet = new TrivetContainer()) {
 *   trivet.start();
 *   trivet.getClient().keys().put("greeting", "hello");
 * }
 * }</pre>
 *
 * <p>Each start begins without data, and chooses the command and the ports. The getters throw
 * {@link IllegalStateException} before it.
 */
public final class TrivetContainer extends GenericContainer<TrivetContainer> {
  private final DockerImageName imageName;
  private final List<String> options = new ArrayList<>();
  private @Nullable NodeAddress address;
  private @Nullable TestAccess access;

  /** Uses the local image {@code trivet}, in this library's version. */
  public TrivetContainer() {
    this(Startup.IMAGE);
  }

  /** Uses another image. It is pulled only if its name has a slash. */
  public TrivetContainer(String image) {
    this(DockerImageName.parse(image.strip()));
  }

  /** As {@link #TrivetContainer(String)}. */
  public TrivetContainer(DockerImageName image) {
    super(image);
    this.imageName = image;
    if (Startup.isLocal(image)) {
      withImagePullPolicy(_ -> false);
    }
    waitingFor(new Ready().withStartupTimeout(Startup.TIMEOUT));
  }

  /** Adds options of {@code trivet serve}, such as {@code --quota=1m}. */
  public TrivetContainer withOptions(String... more) {
    options.addAll(List.of(more));
    return this;
  }

  /** Returns when the node serves requests. Does nothing if it has started already. */
  @Override
  public void start() {
    if (access == null) {
      Startup.requireImage(imageName);
      Startup.withFreePorts(this::startOnce, this::stop);
    }
  }

  private void startOnce() {
    address = NodeAddress.next();
    address.serveIn(this, "n1", options);
    super.start();
    access = TestAccess.open(List.of(getEndpoint()));
  }

  /** Closes the client, and removes the container with its data. */
  @Override
  public void stop() {
    if (access != null) {
      access.client().close();
    }
    access = null;
    address = null;
    super.stop();
  }

  /** The client port as "host:port", for Trivet's and etcd's clients. */
  public String getEndpoint() {
    return address().endpoint();
  }

  /** The S3 API. Clients must use path style. */
  public URI getS3Endpoint() {
    return address().s3Endpoint();
  }

  /** As {@link #getEndpoint}, for another container in the network of {@link #withNetwork}. */
  public String getNetworkEndpoint() {
    return networkAddress().endpoint();
  }

  /** As {@link #getS3Endpoint}, for another container in that network. */
  public URI getNetworkS3Endpoint() {
    return networkAddress().s3Endpoint();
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

  private NodeAddress networkAddress() {
    return address().inNetworkOf(this);
  }

  private NodeAddress address() {
    if (address == null) {
      throw new IllegalStateException("the container is not running: call start() first");
    }
    return address;
  }

  private TestAccess access() {
    if (access == null) {
      throw new IllegalStateException("the container is not running: call start() first");
    }
    return access;
  }

  private final class Ready extends AbstractWaitStrategy {
    @Override
    protected void waitUntilReady() {
      Startup.awaitReady(waitStrategyTarget, address(), startupTimeout);
    }
  }
}
