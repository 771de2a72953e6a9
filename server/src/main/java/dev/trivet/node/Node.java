package dev.trivet.node;

import dev.trivet.api.ClientApi;
import dev.trivet.api.admin.MemberReports;
import dev.trivet.api.port.PortServices;
import dev.trivet.common.PrivateDirectory;
import dev.trivet.duties.DutyRunner;
import dev.trivet.extents.DiskSpace;
import dev.trivet.metrics.MetricSource;
import dev.trivet.node.bootstrap.Bootstrap;
import dev.trivet.node.bootstrap.BootstrapService;
import dev.trivet.node.bootstrap.DataDirectory;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.node.bootstrap.Joining;
import dev.trivet.node.generation.GenerationExchange;
import dev.trivet.node.generation.GenerationGuard;
import dev.trivet.node.generation.Generations;
import dev.trivet.node.recovery.StagedParts;
import dev.trivet.peer.Member;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.server.Replica;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running node. Its layers are constructed from the bottom up and closed from the top down.
 *
 * <p>Created only by {@link #start}. After an {@link Error} in one of its duties, it closes itself.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final Duration ELECTION_MIN = Duration.ofMillis(500);
  private static final Duration ELECTION_MAX = Duration.ofMillis(900);

  private final Closer closer;
  private final CommandLog log;
  private final Store store;
  private final Member self;
  private final LastWrites lastWrites;
  private final PortServices served;

  private Node(
      Closer closer,
      CommandLog log,
      Store store,
      Member self,
      LastWrites lastWrites,
      PortServices served) {
    this.served = served;
    this.lastWrites = lastWrites;
    this.store = store;
    this.closer = closer;
    this.log = log;
    this.self = self;
  }

  /**
   * Starts a node on its data directory, and blocks until it belongs to a cluster that has the
   * feature level at which it serves.
   *
   * @param onFatal called on an error after which the process must exit; may be called more than
   *     once and from any thread
   * @throws IOException if a directory or a port cannot be used; nothing is left open
   * @throws InterruptedException if the wait for a cluster was interrupted
   */
  public static Node start(NodeOptions options, Consumer<Throwable> onFatal)
      throws IOException, InterruptedException {
    return start(options, null, onFatal);
  }

  /**
   * Like {@link #start(NodeOptions, Consumer)}, but with a password it also blocks, and serves no
   * client, until authentication is on.
   *
   * @param rootPassword what root's password becomes if authentication is off
   */
  public static Node start(
      NodeOptions options, @Nullable String rootPassword, Consumer<Throwable> onFatal)
      throws IOException, InterruptedException {
    return start(options, rootPassword, onFatal, DutyRunner::new);
  }

  /**
   * @param runners creates the node's runner from its handler of fatal errors
   */
  static Node start(
      NodeOptions options,
      @Nullable String rootPassword,
      Consumer<Throwable> fatalHandler,
      Function<Consumer<Throwable>, DutyRunner> runners)
      throws IOException, InterruptedException {
    CompletableFuture<Throwable> fatal = new CompletableFuture<>();
    Consumer<Throwable> onFatal = fatalHandler.andThen(fatal::complete);
    CompletableFuture<Throwable> crash = new CompletableFuture<>();
    DutyRunner runner = runners.apply(onFatal.andThen(crash::complete));
    Closer closer = new Closer();
    try {
      DataDirectory directory = closer.add(DataDirectory.open(options.data()));
      PortCheck.requireFree(options);
      Identity identity = identify(options, directory.path());
      if (identity.isComplete()) {
        StagedParts.settle(directory.path(), identity.clusterId());
        DataParts.requireAll(directory.path());
      }
      NodeContext context =
          closer.add(new NodeContext(directory.path(), identity, options.trust(), runner, onFatal));
      Node node = build(closer, context, options, rootPassword, fatal);
      // On another thread, because closing waits for the duties.
      var _ = crash.thenRunAsync(node::close, Thread.ofPlatform().name("node-end").daemon()::start);
      return node;
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      closer.close();
      throw e;
    }
  }

  private static Identity identify(NodeOptions options, Path directory)
      throws IOException, InterruptedException {
    IdentityFile file = new IdentityFile(directory);
    SecureRandom random = new SecureRandom();
    Identity known = file.open(new InitialMember(options.name(), options.addresses()), random);
    // Only now is it known to be a node's own, and not a shared one such as /tmp.
    PrivateDirectory.create(directory);
    return known.isMember()
        ? known
        : BootstrapServer.wait(
            options, new Bootstrap(options.trust(), file, known, options.initial(), random));
  }

  private static Node build(
      Closer closer,
      NodeContext node,
      NodeOptions options,
      @Nullable String rootPassword,
      CompletableFuture<Throwable> fatal)
      throws IOException, InterruptedException {
    Path directory = node.directory();
    Identity identity = node.identity();
    Generations generations =
        Generations.open(directory, identity.clusterId(), node.self(), node.onFatal());
    StorageLayer storage =
        StorageLayer.open(
            node,
            StoreOptions.forHeap(Runtime.getRuntime().maxMemory()),
            DiskSpace.of(directory, options.space().reserveBytes()));
    CommitDetector commits = new CommitDetector(storage.localExtents().priority());
    ReplicationLayer replication =
        ReplicationLayer.start(
            node, storage, replicaConfig(node, options, generations), List.of(commits));
    Replica replica = replication.replica();
    DataLayer data = DataLayer.open(node, storage, replica, storage.fetcher()::isReconciled);
    GenerationExchange exchange =
        node.own(new GenerationExchange(generations, storage.channels(), replica));
    PeerLayer peers =
        PeerLayer.start(
            node,
            options,
            storage,
            replication,
            data,
            List.of(joinService(identity, replication), exchange));
    exchange.start(node.runner());
    node.own(new Joining(node.trust(), node.self(), options.initial(), replica::members))
        .start(node.runner());
    if (!identity.isComplete()) {
      DataParts.sync(directory);
      new IdentityFile(directory).write(identity.complete());
    }
    new LevelRaise(replica, new MemberReports(storage.channels(), node.self(), peers.report()))
        .await(options, fatal);
    data.journals().start(node.runner());
    List<MetricSource> metrics = BackgroundDuties.start(node, options, peers);
    ApiLayer clients = ApiLayer.open(node, options, peers, ClientApi.WATCH_IDLE, commits::around);
    metrics.forEach(clients.api().monitoring()::add);
    if (rootPassword != null) {
      new AuthBootstrap(replica, storage.state()::access).await(options, rootPassword, fatal);
    }
    PortServices served = clients.serve();
    LOG.info("{} serves at {}", node.self().name(), node.self().clientAddress());
    return new Node(
        closer,
        replica,
        storage.store(),
        identity.self(),
        new LastWrites(peers, identity.self()),
        served);
  }

  private static ReplicaConfig replicaConfig(
      NodeContext node, NodeOptions options, Generations generations) {
    Identity identity = node.identity();
    return new ReplicaConfig(
        node.directory(),
        identity.self(),
        identity.clusterId(),
        identity.founders(),
        ELECTION_MIN,
        ELECTION_MAX,
        options.bindHost(),
        node.trust(),
        identity.initialFeatureLevel(),
        new GenerationGuard(generations));
  }

  private static BootstrapService joinService(Identity identity, ReplicationLayer replication) {
    Replica replica = replication.replica();
    return new BootstrapService(
        () -> identity,
        replica::members,
        replica::admitting,
        replication.pendingJoins()::introduced,
        replica::featureLevel);
  }

  /**
   * Describes whether this node is the leader or which one it follows; empty while no leader is
   * known.
   */
  public String role() {
    Leadership leadership = log.leadership();
    Member leader = leadership.leader();
    if (leadership.isSelf()) {
      return "leader in term " + leadership.term();
    }
    // An elected node counts as the leader only from its term's first entry on.
    return leader == null || leader.id() == self.id()
        ? ""
        : "follower of %s in term %d".formatted(leader.name(), leadership.term());
  }

  Store store() {
    return store;
  }

  /** The services and routes of the client port. */
  PortServices served() {
    return served;
  }

  /** Before a requested stop: waits while mounts need this node for their last writes. */
  public void awaitLastWrites(Duration limit) throws InterruptedException {
    lastWrites.await(limit);
  }

  /** Stops serving, then replicating, then closes the store. */
  @Override
  public void close() {
    closer.close();
  }
}
