package dev.trivet.api;

import dev.trivet.api.accesskeys.AccessKeysService;
import dev.trivet.api.accesskeys.PortableKeys;
import dev.trivet.api.accesskeys.SecretKeys;
import dev.trivet.api.accesskeys.StoredCredentials;
import dev.trivet.api.admin.AdminService;
import dev.trivet.api.admin.CopyGuard;
import dev.trivet.api.admin.MemberReports;
import dev.trivet.api.admin.NodeReportService;
import dev.trivet.api.admin.SettingsService;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.StorageAccessService;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.backup.BackupPacing;
import dev.trivet.api.backup.BackupsService;
import dev.trivet.api.backup.StandbyService;
import dev.trivet.api.blobs.BlobsService;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.blobs.ObjectsService;
import dev.trivet.api.blobs.PolicyContext;
import dev.trivet.api.console.BucketSettingsService;
import dev.trivet.api.console.ConsoleService;
import dev.trivet.api.console.WebConsole;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.FailureTexts;
import dev.trivet.api.edge.KnownLeader;
import dev.trivet.api.edge.LeaderNaming;
import dev.trivet.api.edge.LeaderWait;
import dev.trivet.api.edge.OwnRole;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.edge.RetryingCommandLog;
import dev.trivet.api.etcd.AuthService;
import dev.trivet.api.etcd.ClusterService;
import dev.trivet.api.etcd.Headers;
import dev.trivet.api.etcd.KeyService;
import dev.trivet.api.etcd.LeaderRequirement;
import dev.trivet.api.etcd.LearnerInterceptor;
import dev.trivet.api.etcd.LeaseService;
import dev.trivet.api.etcd.MaintenanceService;
import dev.trivet.api.etcd.Schemes;
import dev.trivet.api.etcd.Snapshots;
import dev.trivet.api.etcd.WatchService;
import dev.trivet.api.etcd.coordination.ElectionService;
import dev.trivet.api.etcd.coordination.KeyCalls;
import dev.trivet.api.etcd.coordination.LockService;
import dev.trivet.api.frames.FrameRouter;
import dev.trivet.api.gateway.JsonGateway;
import dev.trivet.api.health.HealthPages;
import dev.trivet.api.monitor.Monitoring;
import dev.trivet.api.monitor.RecentActivity;
import dev.trivet.api.port.PortServices;
import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.s3.auth.Credentials;
import dev.trivet.api.scrub.ErasureService;
import dev.trivet.api.services.SurvivalService;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.api.transfers.TransfersService;
import dev.trivet.api.volumes.FramedReads;
import dev.trivet.api.volumes.FramedSessions;
import dev.trivet.api.volumes.FramedUploads;
import dev.trivet.api.volumes.JournalAwareLog;
import dev.trivet.api.volumes.MountSessionsService;
import dev.trivet.api.volumes.SharedMountsService;
import dev.trivet.api.volumes.VolumeSnapshotsService;
import dev.trivet.api.volumes.VolumesService;
import dev.trivet.api.webhooks.WebhookDispatcher;
import dev.trivet.duties.DutyRunner;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.filelocks.LockDecisions;
import dev.trivet.lessor.Lessor;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.store.Store;
import dev.trivet.watch.EventSource;
import dev.trivet.watch.WatchHub;
import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.grpc.protobuf.services.HealthStatusManager;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Assembles everything that a node's client port serves, on top of the lower layers.
 *
 * <p>Lifecycle: opened once those layers run, and closed after the port.
 */
public final class ClientApi implements AutoCloseable {
  /** Shorter than etcd's ten minutes, which is longer than many clusters retain their history. */
  public static final Duration WATCH_IDLE = Duration.ofMinutes(1);

  private final Layers layers;
  private final KnownLeader leader;
  private final LeaderRequirement requirement;
  private final Headers headers;
  private final LeaderWait leaderWait = new LeaderWait();

  /** Rejects what needs space while a member is full, and waits for a leader. */
  private final RetryingCommandLog retrying;

  /** Adds the caller to each command, so that apply checks its permissions. */
  private final CommandLog signed;

  private final CommandLog signedRetrying;
  private final Authentication authentication;
  private final AuthInterceptor guard;
  private final Monitoring monitoring;
  private final CopyGuard copies;
  private final MemberReports reports;
  private final SpaceMonitor space;
  private final SecretKeys secretKeys;
  private final ObjectStore objects;
  private final AdminService admin;
  private final WatchService watches;
  private final WebhookDispatcher webhooks;
  private final FrameRouter frames;
  private final Credentials accessKeys;
  private final PortServices served;
  private final WebConsole console;
  private Runnable endTimeouts = () -> {};

  /**
   * The API's dependencies. The caller owns them, and they outlive the API.
   *
   * @param clusterId 16 hexadecimal digits
   * @param schemes of the addresses of all members
   * @param s3Port 0 if this node does not serve S3
   * @param quotaBytes the quota for the store's live rows, for display; 0: no quota
   * @param access the access rules, never older than the rows of a view that was opened before
   * @param isFull whether a member has no space left
   * @param accessKeySecret what the secret keys of S3 access keys are derived from
   * @param tokens the kind of tokens that are issued and accepted
   * @param clock what this node stamps entries with, used to estimate the log's time
   * @param wallClock the system clock, for display and for the expiry of signed tokens
   */
  public record Layers(
      CommandLog log,
      Membership membership,
      Store store,
      Supplier<AccessRules> access,
      BooleanSupplier isFull,
      IntSupplier featureLevel,
      EventSource events,
      WatchHub hub,
      Lessor lessor,
      ExtentStorage extents,
      PeerNetwork peers,
      NodeReportService report,
      RecentActivity recent,
      String clusterId,
      Member self,
      Schemes schemes,
      int s3Port,
      RequestLimits limits,
      long quotaBytes,
      TokenKind tokens,
      ClusterSecret accessKeySecret,
      SteadyClock clock,
      InstantSource wallClock) {}

  private ClientApi(Layers layers, LockDecisions locks, DutyRunner runner, Duration watchIdle) {
    this.layers = layers;
    leader = new KnownLeader(layers.log());
    requirement = new LeaderRequirement(leader);
    headers = new Headers(layers.clusterId(), layers.self(), leader);
    NoSpaceFilter spaceFilter = new NoSpaceFilter(layers.log(), layers.isFull());
    retrying = new RetryingCommandLog(layers.log(), spaceFilter::propose, leaderWait);
    authentication =
        new Authentication(
            layers.tokens(),
            layers.access(),
            retrying,
            layers.store(),
            layers.clock(),
            layers.wallClock());
    guard = authentication.guard();
    signed = guard.signing(layers.log());
    signedRetrying = guard.signing(retrying);
    monitoring = new Monitoring(monitored(layers), guard);
    monitoring.add(page ->
        page.counter(
            "etcd_server_proposals_failed_total",
            "Proposals that failed.",
            leaderWait.failedWrites()));
    watches =
        new WatchService(layers.hub(), layers.events(), requirement, headers, watchIdle, guard);
    copies =
        CopyGuard.batched(
            retrying,
            layers.membership(),
            layers.store(),
            layers.peers(),
            layers.extents()::presentAmong);
    reports = new MemberReports(layers.peers(), layers.self(), layers.report());
    space =
        new SpaceMonitor(
            layers.report().disk(),
            () -> this.reports.of(layers.peers().others()).values(),
            layers.extents()::spreadRoom);
    secretKeys = new SecretKeys(layers.accessKeySecret(), new SecureRandom());
    accessKeys = new StoredCredentials(retrying, layers.store(), secretKeys, layers.clock());
    objects =
        new ObjectStore(
            retrying, layers.store(), layers.extents(), space, layers.clock(), layers.access());
    admin =
        new AdminService(
            signed,
            layers.membership(),
            layers.store(),
            layers.extents(),
            reports,
            space,
            copies,
            about(layers),
            guard);
    admin.checkAccessKeys(secretKeys::countUnusable);
    webhooks =
        new WebhookDispatcher(
            layers.log(), layers.store(), layers.accessKeySecret(), admin::statusForRoot, runner);
    monitoring.add(webhooks);
    frames = new FrameRouter(layers.self(), guard);
    List<ServerInterceptor> interceptors = interceptors();
    served = portServices(locks, interceptors);
    console = webConsole(interceptors);
  }

  /**
   * Creates the services, and starts their duties on the node's runner.
   *
   * @param watchIdle how long a watcher must be idle before it gets a progress notification
   */
  public static ClientApi open(
      Layers layers, LockDecisions locks, DutyRunner runner, Duration watchIdle) {
    ClientApi api = new ClientApi(layers, locks, runner, watchIdle);
    api.watches.start(runner);
    api.monitoring.exportStatus(api.admin::currentStatus);
    api.monitoring.start(runner);
    api.webhooks.start();
    api.endTimeouts = Calls.startTimeouts(runner);
    return api;
  }

  private PortServices portServices(LockDecisions locks, List<ServerInterceptor> interceptors) {
    List<BindableService> services =
        Stream.of(etcdServices(), objectServices(), volumeServices(locks), adminServices())
            .flatMap(List::stream)
            .toList();
    Map<String, HttpHandler> handlers = new HashMap<>(JsonGateway.handlers());
    handlers.putAll(
        HealthPages.handlers(
            layers.log(),
            layers.store(),
            layers.report()::extentsToCopy,
            monitoring::scrape,
            MaintenanceService.ETCD_VERSION,
            NodeReportService.version()));
    return new PortServices(
            services,
            monitoring.around("grpc", interceptors),
            handlers,
            JsonGateway.conversations(services, monitoring.around("json", interceptors)))
        .withFrames((FrameService) frames);
  }

  private List<BindableService> etcdServices() {
    Store store = layers.store();
    KeyService keys = new KeyService(signedRetrying, store, headers, layers.limits(), guard);
    LeaseService leases =
        new LeaseService(
            signedRetrying, leaderWait, store, headers, layers.lessor(), guard, requirement);
    KeyCalls calls = new KeyCalls(keys, leases, guard);
    Snapshots snapshots =
        new Snapshots(
            retrying, store, headers, layers.clusterId(), layers.wallClock(), new SecureRandom());
    return List.of(
        keys,
        leases,
        watches,
        new LockService(calls, layers.hub()),
        new ElectionService(calls, layers.hub(), headers, requirement),
        new ClusterService(
            signedRetrying,
            layers.membership(),
            copies,
            store,
            headers,
            layers.schemes(),
            new SecureRandom()),
        new MaintenanceService(
            retrying,
            layers.membership(),
            store,
            layers.self(),
            leader,
            headers,
            snapshots,
            layers.quotaBytes(),
            guard),
        new AuthService(signedRetrying, store, headers, authentication));
  }

  private List<BindableService> objectServices() {
    return List.of(
        PolicyContext.around(webhooks.service(signedRetrying, objects, guard)),
        PolicyContext.around(new BlobsService(signed, objects, guard)),
        PolicyContext.around(
            new ObjectsService(signed, objects, guard, layers.limits(), headers::complete)),
        PolicyContext.around(new TransfersService(signed, objects, guard)));
  }

  /** Also registers the frames of mounts. */
  private List<BindableService> volumeServices(LockDecisions locks) {
    Store store = layers.store();
    CommandLog signedJournalAware =
        guard.signing(new JournalAwareLog(layers.log(), layers.membership()));
    VolumesService volumes =
        new VolumesService(
            signedJournalAware,
            store,
            layers.extents(),
            space,
            new SecureRandom(),
            guard,
            layers.featureLevel());
    SharedMountsService mounts =
        new SharedMountsService(signed, store, layers.hub().mountSignals(), guard);
    MountSessionsService sessions = new MountSessionsService(mounts, locks);
    new FramedReads(layers.log(), store, layers.extents()).register(frames, monitoring.requests());
    FramedUploads.register(frames, volumes, monitoring.requests());
    new FramedSessions(volumes, mounts, sessions, monitoring.requests()).register(frames);
    return List.of(
        new VolumeSnapshotsService(signedJournalAware, store, guard), volumes, mounts, sessions);
  }

  private List<BindableService> adminServices() {
    Store store = layers.store();
    return List.of(
        admin,
        monitoring.service(),
        new BackupsService(
            signedRetrying,
            store,
            layers.extents(),
            space,
            guard,
            about(layers),
            new PortableKeys(secretKeys)),
        new StandbyService(
            signedRetrying, store, space, new PortableKeys(secretKeys), layers.wallClock()),
        new SurvivalService(signedRetrying, store, guard, layers.wallClock()),
        new ErasureService(signedRetrying, store, layers.extents(), layers.membership(), reports),
        new SettingsService(signedRetrying, layers.membership(), store, reports),
        new StorageAccessService(signedRetrying, store, guard),
        new AccessKeysService(signedRetrying, store, secretKeys, guard, layers.s3Port()),
        BucketSettingsService.create(objects, guard),
        new HealthStatusManager().getHealthService());
  }

  private List<ServerInterceptor> interceptors() {
    return List.of(
        new LeaderNaming(leader),
        new FailureTexts(leader),
        new LearnerInterceptor(restriction(layers, copies)),
        requirement,
        guard,
        new BackupPacing(layers.extents()::giveWay),
        new RequestIds());
  }

  private WebConsole webConsole(List<ServerInterceptor> interceptors) {
    return new WebConsole(
        List.of(
            new ConsoleService(
                admin::currentStatus, layers.store(), guard, layers.s3Port(), layers.wallClock())),
        guard::isOn,
        layers.membership()::members,
        layers.clusterId(),
        monitoring.around("console", interceptors));
  }

  /**
   * With a layout, learners are permanent and any voter may become one, so they serve every call.
   */
  private static BooleanSupplier restriction(Layers layers, CopyGuard copies) {
    OwnRole role = new OwnRole(layers.membership(), layers.self());
    return () -> role.isLearner() && !copies.hasLayout();
  }

  private static AdminService.About about(Layers layers) {
    return new AdminService.About(
        layers.clusterId(), layers.self(), NodeReportService.version(), layers.wallClock());
  }

  private static Monitoring.Sources monitored(Layers layers) {
    return new Monitoring.Sources(
        layers.log(),
        layers.membership(),
        layers.store(),
        layers.hub(),
        layers.extents(),
        layers.report().disk(),
        layers.peers(),
        layers.recent(),
        layers.clusterId(),
        layers.quotaBytes(),
        layers.wallClock());
  }

  public Monitoring monitoring() {
    return monitoring;
  }

  public ObjectStore objects() {
    return objects;
  }

  /** For the S3 port. */
  public Credentials accessKeys() {
    return accessKeys;
  }

  /** For adding frame types, before the port starts. */
  public FrameRouter frames() {
    return frames;
  }

  /** For the port. */
  public PortServices served() {
    return served;
  }

  /** Whether the current call's user lacks the root role while authentication is on. */
  public boolean isCallerRestricted() {
    return guard.caller().isRestricted();
  }

  public WebConsole console() {
    return console;
  }

  /** To be called after the port is closed. */
  @Override
  public void close() {
    webhooks.close();
    watches.close();
    authentication.close();
    monitoring.close();
    endTimeouts.run();
  }
}
