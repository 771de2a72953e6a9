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

/**
 * Assembles everything that a node's client port serves, on top of the lower layers.
 *
 * <p>Lifecycle: opened once those layers run, and closed after the port.
 */
public final class ClientApi implements AutoCloseable {
  /** Shorter than etcd's ten minutes, which is longer than many clusters retain their history. */
  public static final Duration WATCH_IDLE = Duration.ofMinutes(1);

  private final PortServices served;
  private final FrameRouter frames;
  private final WebConsole console;
  private final WatchService watches;
  private final Authentication authentication;
  private final Monitoring monitoring;
  private final WebhookDispatcher webhooks;
  private final ObjectStore objects;
  private final Credentials accessKeys;
  private final Runnable endTimeouts;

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

  private ClientApi(
      PortServices served,
      WebConsole console,
      WatchService watches,
      Authentication authentication,
      Monitoring monitoring,
      WebhookDispatcher webhooks,
      ObjectStore objects,
      Credentials accessKeys,
      FrameRouter frames,
      Runnable endTimeouts) {
    this.endTimeouts = endTimeouts;
    this.frames = frames;
    this.accessKeys = accessKeys;
    this.objects = objects;
    this.monitoring = monitoring;
    this.webhooks = webhooks;
    this.authentication = authentication;
    this.served = served;
    this.console = console;
    this.watches = watches;
  }

  /**
   * Creates the services, and starts their duties on the node's runner.
   *
   * @param watchIdle how long a watcher must be idle before it gets a progress notification
   */
  public static ClientApi open(
      Layers layers, LockDecisions locks, DutyRunner runner, Duration watchIdle) {
    KnownLeader leader = new KnownLeader(layers.log());
    LeaderRequirement requirement = new LeaderRequirement(leader);
    Headers headers = new Headers(layers.clusterId(), layers.self(), leader);
    LeaderWait leaderWait = new LeaderWait();
    NoSpaceFilter sparing = new NoSpaceFilter(layers.log(), layers.isFull());
    RetryingCommandLog unsigned =
        new RetryingCommandLog(layers.log(), sparing::propose, leaderWait);
    Authentication authentication =
        new Authentication(
            layers.tokens(),
            layers.access(),
            unsigned,
            layers.store(),
            layers.clock(),
            layers.wallClock());
    AuthInterceptor authInterceptor = authentication.guard();
    Monitoring monitoring = new Monitoring(monitored(layers), authInterceptor);
    monitoring.add(page ->
        page.counter(
            "etcd_server_proposals_failed_total",
            "Proposals that failed.",
            leaderWait.failedWrites()));
    WatchService watches =
        new WatchService(
            layers.hub(), layers.events(), requirement, headers, watchIdle, authInterceptor);
    CommandLog log = authInterceptor.signing(layers.log());
    CommandLog patient = authInterceptor.signing(unsigned);
    CommandLog volumeLog =
        authInterceptor.signing(new JournalAwareLog(layers.log(), layers.membership()));
    KeyService keys =
        new KeyService(patient, layers.store(), headers, layers.limits(), authInterceptor);
    LeaseService leases =
        new LeaseService(
            patient,
            leaderWait,
            layers.store(),
            headers,
            layers.lessor(),
            authInterceptor,
            requirement);
    KeyCalls calls = new KeyCalls(keys, leases, authInterceptor);
    AuthService auth = new AuthService(patient, layers.store(), headers, authentication);
    CopyGuard copies =
        CopyGuard.batched(
            unsigned,
            layers.membership(),
            layers.store(),
            layers.peers(),
            layers.extents()::presentAmong);
    ClusterService cluster =
        new ClusterService(
            patient,
            layers.membership(),
            copies,
            layers.store(),
            headers,
            layers.schemes(),
            new SecureRandom());
    MaintenanceService maintenance =
        new MaintenanceService(
            unsigned,
            layers.membership(),
            layers.store(),
            layers.self(),
            leader,
            headers,
            new Snapshots(
                unsigned,
                layers.store(),
                headers,
                layers.clusterId(),
                layers.wallClock(),
                new SecureRandom()),
            layers.quotaBytes(),
            authInterceptor);
    MemberReports reports = new MemberReports(layers.peers(), layers.self(), layers.report());
    SpaceMonitor space =
        new SpaceMonitor(
            layers.report().disk(),
            () -> reports.of(layers.peers().others()).values(),
            layers.extents()::spreadRoom);
    SecretKeys secretKeys = new SecretKeys(layers.accessKeySecret(), new SecureRandom());
    ObjectStore objects =
        new ObjectStore(
            unsigned, layers.store(), layers.extents(), space, layers.clock(), layers.access());
    AdminService admin = admin(layers, log, reports, space, copies, authInterceptor);
    admin.checkAccessKeys(secretKeys::countUnusable);
    WebhookDispatcher webhooks =
        new WebhookDispatcher(
            layers.log(), layers.store(), layers.accessKeySecret(), admin::statusForRoot, runner);
    monitoring.add(webhooks);
    FrameRouter frames = new FrameRouter(layers.self(), authInterceptor);
    new FramedReads(layers.log(), layers.store(), layers.extents())
        .register(frames, monitoring.requests());
    VolumesService volumes =
        new VolumesService(
            volumeLog,
            layers.store(),
            layers.extents(),
            space,
            new SecureRandom(),
            authInterceptor,
            layers.featureLevel());
    FramedUploads.register(frames, volumes, monitoring.requests());
    SharedMountsService mounts =
        new SharedMountsService(log, layers.store(), layers.hub().mountSignals(), authInterceptor);
    MountSessionsService sessions = new MountSessionsService(mounts, locks);
    new FramedSessions(volumes, mounts, sessions, monitoring.requests()).register(frames);
    List<BindableService> services =
        List.of(
            keys,
            leases,
            watches,
            new LockService(calls, layers.hub()),
            new ElectionService(calls, layers.hub(), headers, requirement),
            cluster,
            maintenance,
            auth,
            monitoring.service(),
            PolicyContext.around(webhooks.service(patient, objects, authInterceptor)),
            PolicyContext.around(new BlobsService(log, objects, authInterceptor)),
            PolicyContext.around(
                new ObjectsService(
                    log, objects, authInterceptor, layers.limits(), headers::complete)),
            PolicyContext.around(new TransfersService(log, objects, authInterceptor)),
            new VolumeSnapshotsService(volumeLog, layers.store(), authInterceptor),
            volumes,
            mounts,
            sessions,
            admin,
            new BackupsService(
                patient,
                layers.store(),
                layers.extents(),
                space,
                authInterceptor,
                about(layers),
                new PortableKeys(secretKeys)),
            new StandbyService(
                patient, layers.store(), space, new PortableKeys(secretKeys), layers.wallClock()),
            new SurvivalService(patient, layers.store(), authInterceptor, layers.wallClock()),
            new ErasureService(
                patient, layers.store(), layers.extents(), layers.membership(), reports),
            new SettingsService(patient, layers.membership(), layers.store(), reports),
            new StorageAccessService(patient, layers.store(), authInterceptor),
            new AccessKeysService(patient, layers.store(), secretKeys, authInterceptor),
            new HealthStatusManager().getHealthService());
    Map<String, HttpHandler> handlers = new HashMap<>();
    handlers.putAll(JsonGateway.handlers());
    handlers.putAll(
        HealthPages.handlers(
            layers.log(),
            layers.store(),
            layers.report()::extentsToCopy,
            monitoring::scrape,
            MaintenanceService.ETCD_VERSION,
            NodeReportService.version()));
    List<ServerInterceptor> interceptors =
        List.of(
            new LeaderNaming(leader),
            new FailureTexts(leader),
            new LearnerInterceptor(restriction(layers, copies)),
            requirement,
            authInterceptor,
            new BackupPacing(layers.extents()::giveWay),
            new RequestIds());
    WebConsole console =
        new WebConsole(
            List.of(
                new ConsoleService(
                    admin::currentStatus,
                    layers.store(),
                    authInterceptor,
                    layers.s3Port(),
                    layers.wallClock()),
                BucketSettingsService.create(objects, authInterceptor)),
            authInterceptor::isOn,
            layers.membership()::members,
            layers.clusterId(),
            monitoring.around("console", interceptors));
    watches.start(runner);
    monitoring.exportStatus(admin::currentStatus);
    monitoring.start(runner);
    webhooks.start();
    return new ClientApi(
        new PortServices(
                services,
                monitoring.around("grpc", interceptors),
                handlers,
                JsonGateway.conversations(services, monitoring.around("json", interceptors)))
            .withFrames((FrameService) frames),
        console,
        watches,
        authentication,
        monitoring,
        webhooks,
        objects,
        new StoredCredentials(unsigned, layers.store(), secretKeys, layers.clock()),
        frames,
        Calls.startTimeouts(runner));
  }

  private static AdminService admin(
      Layers layers,
      CommandLog log,
      MemberReports reports,
      SpaceMonitor space,
      CopyGuard copies,
      AuthInterceptor authInterceptor) {
    return new AdminService(
        log,
        layers.membership(),
        layers.store(),
        layers.extents(),
        reports,
        space,
        copies,
        about(layers),
        authInterceptor);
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
