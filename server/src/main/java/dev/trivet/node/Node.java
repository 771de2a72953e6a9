package dev.trivet.node;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.api.ClientApi;
import dev.trivet.api.admin.CopyGuard;
import dev.trivet.api.admin.MemberReports;
import dev.trivet.api.admin.NodeReportService;
import dev.trivet.api.edge.LeaderWait;
import dev.trivet.api.monitor.RecentActivity;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.api.s3.S3Options;
import dev.trivet.api.s3.S3Port;
import dev.trivet.api.scrub.LocalScrub;
import dev.trivet.api.scrub.ScrubService;
import dev.trivet.api.volumes.JournalAppends;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentService;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.MissingFetcher;
import dev.trivet.extents.QuorumExtents;
import dev.trivet.extents.Scrubber;
import dev.trivet.extents.Sweeper;
import dev.trivet.extents.moves.PartitionMoves;
import dev.trivet.extents.placement.Placement;
import dev.trivet.frames.Frames;
import dev.trivet.journal.SegmentFiles;
import dev.trivet.lessor.Lessor;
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
import dev.trivet.peer.PeerChannels;
import dev.trivet.peer.PeerServer;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.PendingJoins;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.watch.StoreEvents;
import dev.trivet.watch.WatchHub;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running node. Its layers are constructed from the bottom up and closed from the top down.
 *
 * <p>Created only by {@link #start}, and closed once.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final Duration ELECTION_MIN = Duration.ofMillis(500);
  private static final Duration ELECTION_MAX = Duration.ofMillis(900);

  private final Closer closer;
  private final CommandLog log;
  private final Member self;

  private Node(Closer closer, CommandLog log, Member self) {
    this.closer = closer;
    this.log = log;
    this.self = self;
  }

  /**
   * Starts a node on its data directory, and blocks until it belongs to a cluster.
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
    Closer closer = new Closer();
    try {
      DataDirectory folder = closer.add(DataDirectory.open(options.data()));
      PortCheck.requireFree(options);
      Identity identity = identify(options, folder.path());
      if (identity.isComplete()) {
        StagedParts.settle(folder.path(), identity.clusterId());
        DataParts.requireAll(folder.path());
      }
      CommandLog log = build(options, rootPassword, folder.path(), identity, closer, onFatal);
      return new Node(closer, log, identity.self());
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      closer.close();
      throw e;
    }
  }

  private static Identity identify(NodeOptions options, Path folder)
      throws IOException, InterruptedException {
    IdentityFile file = new IdentityFile(folder);
    SecureRandom random = new SecureRandom();
    Identity known = file.open(new InitialMember(options.name(), options.addresses()), random);
    return known.isMember()
        ? known
        : BootstrapServer.wait(
            options, new Bootstrap(options.trust(), file, known, options.initial(), random));
  }

  private static CommandLog build(
      NodeOptions options,
      @Nullable String rootPassword,
      Path folder,
      Identity identity,
      Closer closer,
      Consumer<Throwable> fatalHandler)
      throws IOException, InterruptedException {
    CompletableFuture<Throwable> fatal = new CompletableFuture<>();
    Consumer<Throwable> onFatal = fatalHandler.andThen(fatal::complete);
    Generations generations =
        Generations.open(folder, identity.clusterId(), identity.self(), onFatal);
    StoreOptions storeOptions = StoreOptions.forHeap(Runtime.getRuntime().maxMemory());
    // A store failure is fatal: other nodes have these rows, and a stopped node is better than one
    // that fails some reads.
    Store store = closer.add(Store.open(folder.resolve(DataParts.STORE), storeOptions, onFatal));
    DiskSpace disk = DiskSpace.of(folder, options.space().reserveBytes());
    LocalExtents localExtents =
        closer.add(LocalExtents.open(folder.resolve(DataParts.EXTENTS), disk));
    StateMachine state = new StateMachine(store, localExtents.ofMember(identity.self().name()));
    PeerChannels channels =
        closer.add(
            new PeerChannels(
                options.trust(), identity.clusterId(), identity.self(), identity.founders()));
    StoreEvents events = new StoreEvents(store);
    WatchHub hub = closer.add(new WatchHub(events));
    Lessor lessor = closer.add(new Lessor(store, channels));
    Placement placement = new Placement(store, channels, disk::room);
    MissingFetcher fetcher = closer.add(new MissingFetcher(localExtents, placement));
    CommitDetector commits = new CommitDetector(localExtents.priority());
    PendingJoins pendingJoins = new PendingJoins();
    Replica replica =
        closer.add(
            Replica.start(
                new ReplicaConfig(
                    folder,
                    identity.self(),
                    identity.clusterId(),
                    identity.founders(),
                    ELECTION_MIN,
                    ELECTION_MAX,
                    options.bindHost(),
                    options.trust(),
                    identity.initialFeatureLevel(),
                    new GenerationGuard(generations)),
                state,
                channels,
                pendingJoins,
                new ReplicaObservers(
                    List.of(hub, lessor, fetcher, commits), channels::update, onFatal)));
    localExtents.follow(replica::featureLevel);
    QuorumExtents extents =
        new QuorumExtents(
            localExtents,
            placement,
            fetcher::isReconciled,
            InstantSource.system(),
            new SecureRandom());
    Scrubber scrubber =
        closer.add(
            new Scrubber(
                localExtents, fetcher::isReconciled, InstantSource.system(), new SecureRandom()));
    LocalScrub scrub =
        closer.add(
            new LocalScrub(
                store,
                extents,
                scrubber,
                folder.resolve(DataParts.SCRUB),
                () -> new LeaderWait().read(replica::readBarrier)));
    GenerationExchange exchange =
        closer.add(new GenerationExchange(generations, channels, replica, replica::featureLevel));
    BootstrapService joinCalls =
        new BootstrapService(
            () -> identity,
            replica::members,
            replica::admitting,
            pendingJoins::introduced,
            replica::featureLevel);
    NodeReportService report =
        new NodeReportService(
            replica,
            extents,
            disk,
            options.isPeerPortOpen(),
            () -> new NodeReportService.Damage(fetcher.lostCount(), scrub.lastReport()));
    SegmentFiles segments =
        closer.add(
            SegmentFiles.open(folder, identity.self().id(), () -> !disk.usage().isNearlyFull()));
    JournalDuties journals =
        closer.add(new JournalDuties(replica, store, channels, segments, extents));
    RecentActivity recent = new RecentActivity(identity.self().name(), InstantSource.system());
    if (options.isPeerPortOpen()) {
      LOG.warn(
          getMarker("Node.the-peer-ports-listen-beyond-loopback-without-authentication"),
          "the peer ports listen beyond loopback without authentication: anyone who reaches them"
              + " has full access. Set --secret, or --peer-cert, --peer-key and --peer-ca");
    }
    ExtentService extentService = new ExtentService(localExtents);
    closer.add(
        PeerServer.start(
            options.bind(options.addresses().peer()),
            options.trust(),
            identity.clusterId(),
            identity.self(),
            List.of(
                replica.peerService(),
                lessor.peerService(),
                journals.service(),
                extentService,
                scrub,
                recent,
                report),
            List.of(joinCalls, exchange),
            new PeerServer.Framed(extentService::newConnection, PortCredentials::ofPeerPort)));
    exchange.start();
    LeaderDuties duties =
        closer.add(new LeaderDuties(replica, store, replica.clock(), identity.self().name()));
    duties.start();
    journals.start();
    closer.add(RootPasswordReset.task(folder, replica, store)).start();
    CopyGuard copies =
        CopyGuard.batched(replica, replica, store, channels, localExtents::presentAmong);
    closer.add(new Admissions(replica, replica, copies, store)).start();
    closer
        .add(
            new LayoutDuty(
                replica, replica, store, new MemberReports(channels, identity.self(), report)))
        .start();
    closer
        .add(
            new DiskSpaceMonitor(
                replica,
                replica::renewSnapshot,
                replica::members,
                store,
                identity.self(),
                options.space(),
                disk))
        .start();
    Sweeper sweeper =
        closer.add(new Sweeper(localExtents, placement, replica, InstantSource.system()));
    closer
        .add(new Joining(options.trust(), identity.self(), options.initial(), replica::members))
        .start();
    hub.start(onFatal);
    lessor.start(replica);
    fetcher.start();
    sweeper.start();
    scrubber.start();
    PartitionMoves moves = new PartitionMoves(localExtents, placement, replica, System::nanoTime);
    closer.add(new MoveDuties(placement, moves)).start();
    report.add(fields -> fields.setMoveError(moves.stallError()));
    AutoCompaction compaction =
        closer.add(new AutoCompaction(replica, store, options.keyRetention()));
    report.add(compaction::addTo);
    compaction.start();
    CleanerDuty cleaner = closer.add(new CleanerDuty(store, replica, extents, disk));
    cleaner.start();
    ClientApi api =
        closer.add(
            ClientApi.open(
                new ClientApi.Floors(
                    replica,
                    replica,
                    store,
                    state::access,
                    state::isFull,
                    replica::featureLevel,
                    events,
                    hub,
                    lessor,
                    extents,
                    channels,
                    report,
                    recent,
                    identity.clusterId(),
                    identity.self(),
                    options.tls().schemes(),
                    options.s3() == null ? 0 : options.s3().port(),
                    options.limits(),
                    options.space().quotaBytes(),
                    options.tokens(),
                    options.accessKeySecret(),
                    replica.clock(),
                    InstantSource.system())));
    api.monitoring().add(new NodeMetrics(replica, fetcher, scrub, options.tls()));
    api.monitoring().add(scrubber::addMetrics);
    api.monitoring().add(cleaner::addMetrics);
    api.monitoring().add(moves::addMetrics);
    api.monitoring().add(journals::addMetrics);
    api.frames()
        .register(Frames.JOURNAL_APPEND, commits.around(new JournalAppends(journals.service())));
    api.monitoring().limitNames(options.metricNameLimit());
    api.monitoring().reportSettings(NodeSettings.of(options));
    if (!identity.isComplete()) {
      DataParts.sync(folder);
      new IdentityFile(folder).write(identity.complete());
    }
    if (rootPassword != null) {
      new AuthBootstrap(replica, state::access).await(options, rootPassword, fatal);
    }
    closer
        .add(
            new ClientPort(
                options.bind(options.addresses().client()),
                options.tls().client(),
                api.console()
                    .addTo(
                        api.served()
                            .with(
                                new ScrubService(
                                    scrub,
                                    channels,
                                    placement::absentHolders,
                                    placement::isReplaced)))
                    .to(options.origins())))
        .start();
    S3Options s3 = options.s3();
    if (s3 != null) {
      Path spool = folder.resolve(DataParts.SPOOL);
      closer
          .add(
              new S3Port(
                  api.objects(),
                  api.accessKeys(),
                  s3.domains(),
                  options.tls().client(),
                  spool,
                  api.monitoring()))
          .start(options.bind(s3.address()));
    }
    LOG.info(
        getMarker("Node.serves-at"),
        "{} serves at {}",
        identity.self().name(),
        identity.self().clientAddress());
    return replica;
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

  /** Stops serving, then replicating, then closes the store. */
  @Override
  public void close() {
    closer.close();
  }
}
