package dev.trivet.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Futures;
import dev.trivet.Ports;
import dev.trivet.api.port.PortServices;
import dev.trivet.duties.DutyRunner;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.store.Store;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Real nodes n1 to n5 in this process. The first few bootstrap the cluster; the others can join.
 */
public final class InProcessCluster implements AutoCloseable {
  private final Path directory;
  private final UnaryOperator<NodeOptions> settings;
  private final Runners runners;
  private final List<InitialMember> founders = new ArrayList<>();
  private final Map<String, InitialMember.Addresses> addresses = new HashMap<>();
  private final Map<String, Future<Node>> nodes = new HashMap<>();
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private final Map<String, Throwable> fatalErrors = new ConcurrentHashMap<>();
  private final ExecutorService starts = Executors.newCachedThreadPool();

  /** Creates the runner of the node with a name. */
  interface Runners {
    Runners REAL = (_, onFatal) -> new DutyRunner(onFatal);

    DutyRunner create(String name, Consumer<Throwable> onFatal);
  }

  static InProcessCluster withRunners(Path directory, int founderCount, Runners runners) {
    return new InProcessCluster(directory, founderCount, null, options -> options, runners);
  }

  public InProcessCluster(Path directory, int founderCount) {
    this(directory, founderCount, null, options -> options, Runners.REAL);
  }

  /** The settings are applied at each start of a node. */
  public InProcessCluster(Path directory, int founderCount, UnaryOperator<NodeOptions> settings) {
    this(directory, founderCount, null, settings, Runners.REAL);
  }

  InProcessCluster(Path directory, int founderCount, String rootPassword) {
    this(directory, founderCount, rootPassword, options -> options, Runners.REAL);
  }

  private InProcessCluster(
      Path directory,
      int founderCount,
      @Nullable String rootPassword,
      UnaryOperator<NodeOptions> settings,
      Runners runners) {
    this.runners = runners;
    this.settings = settings;
    this.directory = directory;
    List<String> ports = Ports.free(15).stream().map(port -> "127.0.0.1:" + port).toList();
    for (int i = 0; i < 5; i++) {
      String name = "n" + (i + 1);
      InitialMember.Addresses own =
          new InitialMember.Addresses(ports.get(3 * i), ports.get(3 * i + 1), ports.get(3 * i + 2));
      addresses.put(name, own);
      channels.put(
          name, NettyChannelBuilder.forTarget("dns:///" + own.client()).usePlaintext().build());
      if (i < founderCount) {
        founders.add(new InitialMember(name, own));
      }
    }
    founders.forEach(initialMember -> start(initialMember.name(), rootPassword));
  }

  InitialMember.Addresses addresses(String name) {
    return requireNonNull(addresses.get(name));
  }

  /** The client address of n1. */
  public String endpoint() {
    return addresses("n1").client();
  }

  /** Waits until a node knows its role, and fails with the cause if it does not start. */
  public void awaitStart(String name) {
    Node node = Futures.getUnchecked(requireNonNull(nodes.get(name)));
    await().atMost(Duration.ofMinutes(2)).until(() -> !node.role().isEmpty());
  }

  public Store store(String name) {
    return Futures.getUnchecked(requireNonNull(nodes.get(name))).store();
  }

  public PortServices served(String name) {
    return Futures.getUnchecked(requireNonNull(nodes.get(name))).served();
  }

  Channel channel(String name) {
    return requireNonNull(channels.get(name));
  }

  /** Returns at once: a node's start blocks until it belongs to a cluster. */
  public void start(String name) {
    start(name, null);
  }

  void start(String name, @Nullable String rootPassword) {
    NodeOptions options =
        settings.apply(
            new NodeOptions(
                name, directory.resolve(name), addresses(name), "", ClusterSecret.NONE, founders));
    // A node that was removed reports that as fatal; the test stops it.
    assertThat(
            nodes.put(
                name,
                starts.submit(() ->
                    Node.start(
                        options,
                        rootPassword,
                        error -> fatalErrors.putIfAbsent(name, error),
                        onFatal -> runners.create(name, onFatal)))))
        .isNull();
  }

  public void stop(String name) throws ExecutionException, InterruptedException {
    requireNonNull(nodes.remove(name)).get().close();
  }

  /** The first error for which a node of this name asked to be stopped; null if there is none. */
  @Nullable Throwable fatalError(String name) {
    return fatalErrors.get(name);
  }

  /** Stops a node and takes its data directory away. */
  void loseDisk(String name) throws ExecutionException, InterruptedException, IOException {
    stop(name);
    Files.move(directory.resolve(name), directory.resolve(name + "-lost"));
  }

  /** Keeps a node that holds no extents from storing any, by files in place of its directories. */
  void blockExtents(String name) throws IOException {
    Files.createDirectories(directory.resolve(name).resolve(DataParts.EXTENTS));
    for (Path path : extentDirectories(name)) {
      Files.createFile(path);
    }
  }

  void unblockExtents(String name) throws IOException {
    for (Path path : extentDirectories(name)) {
      Files.delete(path);
      Files.createDirectories(path);
    }
  }

  private List<Path> extentDirectories(String name) {
    Path extents = directory.resolve(name).resolve(DataParts.EXTENTS);
    return IntStream.range(0, 256).mapToObj(i -> extents.resolve("%02x".formatted(i))).toList();
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    starts.shutdownNow();
    starts.close();
    for (Future<Node> node : nodes.values()) {
      if (node.state() == Future.State.SUCCESS) {
        node.resultNow().close();
      }
    }
  }
}
