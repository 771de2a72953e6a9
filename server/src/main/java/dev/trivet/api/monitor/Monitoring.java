package dev.trivet.api.monitor;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.protobuf.ByteString;
import dev.trivet.api.audit.AuditInterceptor;
import dev.trivet.api.audit.AuditLog;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.metrics.MetricsInterceptor;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.metrics.ProcessMetrics;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.monitor.Event;
import dev.trivet.proto.monitor.NodeDiagnostics;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.watch.WatchHub;
import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's metrics, history, events and audit log.
 *
 * <p>Owns the duty {@code monitor}, which polls for events every second and takes a sample every
 * five. Thread-safe.
 */
public final class Monitoring implements AutoCloseable {
  private static final int DEFAULT_NAME_LIMIT = 100;
  private static final int SAMPLES_PER_PRUNING = 12;
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private final Sources node;
  private final AuthInterceptor auth;
  private final RequestMetrics requests = new RequestMetrics();
  private final MetricsInterceptor counting;
  private final AuditLog audit;
  private final ClusterEvents events;
  private final MemberProbe members;
  private final VerdictMetrics verdict = new VerdictMetrics();
  private final LayoutMetrics layout = new LayoutMetrics();
  private final List<MetricSource> sources = new CopyOnWriteArrayList<>();
  private final Duty duty =
      Duty.named("monitor", Schedule.timeCritical(Duration.ofSeconds(1)))
          .logging(DutyEvents.failingAs(getMarker("Monitoring.tick-failed")))
          .running(this::tick);

  /** Scrapes need no login, so they take turns. */
  private final Semaphore scraping = new Semaphore(1, true);

  private volatile @Nullable Integer nameLimit;
  private volatile Supplier<NodeDiagnostics.Builder> diagnostics = NodeDiagnostics::newBuilder;

  /** Confined to the duty, as are the next two fields. */
  private final Sampler sampler = new Sampler(requests, System.nanoTime());

  /** The last interval whose work is complete, and the last one that has its sample. */
  private long interval;

  private long sampled;

  /**
   * What is monitored. All of it outlives the monitoring.
   *
   * @param quotaBytes of the store; 0 for none
   */
  public record Sources(
      CommandLog log,
      Membership membership,
      Store store,
      WatchHub hub,
      ExtentStorage extents,
      DiskSpace disk,
      PeerNetwork peers,
      RecentActivity recent,
      String clusterId,
      long quotaBytes,
      InstantSource clock) {}

  public Monitoring(Sources node, AuthInterceptor auth) {
    this.node = node;
    this.auth = auth;
    this.counting = new MetricsInterceptor(requests, node.store());
    this.audit = new AuditLog(node.recent()::addAudit);
    this.events = new ClusterEvents(node.log(), node.membership(), node.store(), node.recent());
    this.members = new MemberProbe(node.peers(), node.log(), node.recent());
    sources.addAll(
        List.of(
            ProcessMetrics::addTo,
            new StateMetrics(node),
            new DiskMetrics(node.disk(), node.recent()),
            requests,
            events,
            members,
            verdict,
            layout,
            audit));
  }

  public void start(DutyRunner runner) {
    audit.start();
    node.recent().diagnoseWith(() -> diagnostics.get().setMetrics(metrics()));
    interval = node.clock().millis() / Sampler.INTERVAL_MILLIS;
    node.recent().addEvent(Event.Kind.NODE_STARTED, node.peers().self().name() + " started");
    runner.start(duty);
  }

  /** Exports this verdict, which is computed with every sample. It may block for a second. */
  public void export(Supplier<Verdict> source) {
    verdict.follow(source);
  }

  /** Like {@link #export}, and also exports the layout. */
  public void exportStatus(Supplier<ClusterStatusResponse> source) {
    export(() -> {
      ClusterStatusResponse status = source.get();
      layout.update(status);
      return status.getVerdict();
    });
  }

  /** Adds metrics to every later scrape. */
  public void add(MetricSource source) {
    sources.add(source);
  }

  /**
   * Names so many volumes and buckets in the metrics, even while authentication is on; null for the
   * default.
   */
  public void limitNames(@Nullable Integer limit) {
    nameLimit = limit;
  }

  /** Sets what diagnostics show of this node's options and files. It must hold no secret. */
  public void diagnoseWith(Supplier<NodeDiagnostics.Builder> source) {
    diagnostics = source;
  }

  /** Returns the interceptors preceded by those that count and audit calls of this protocol. */
  public List<ServerInterceptor> around(String via, List<ServerInterceptor> interceptors) {
    List<ServerInterceptor> all = new ArrayList<>(interceptors);
    all.addAll(0, List.of(counting, new AuditInterceptor(audit, auth, via)));
    return all;
  }

  public RequestMetrics requests() {
    return requests;
  }

  public AuditLog audit() {
    return audit;
  }

  /** The service for the client port. */
  public BindableService service() {
    return new MonitorService(node.recent(), node.peers(), node.store(), auth);
  }

  /** Responds to {@code /metrics}. */
  public HttpReply scrape(HttpCall call) {
    return new HttpReply(200, MetricsPage.CONTENT_TYPE, ByteString.copyFromUtf8(metrics()));
  }

  private String metrics() {
    Calls.acquire(scraping, 1);
    try {
      List<MetricSource> all = new ArrayList<>(sources);
      all.add(this::addStorage);
      return MetricsPage.render(all);
    } finally {
      scraping.release();
    }
  }

  private void addStorage(MetricsPage page) {
    try (ReadView view = node.store().view()) {
      // Anyone can scrape, so by default the page shows only names that anyone can list.
      int limit = Objects.requireNonNullElse(nameLimit, auth.isOn() ? 0 : DEFAULT_NAME_LIMIT);
      new StorageMetrics(requests).addTo(page, view, limit);
    }
  }

  private void tick() {
    events.poll();
    long now = node.clock().millis() / Sampler.INTERVAL_MILLIS;
    // A failed sample is repeated, or the ticks between two samples would hide a lasting failure.
    if (now != interval) {
      sample(now);
      interval = now;
    }
  }

  private void sample(long now) {
    if (now != sampled) {
      long timeMillis = now * Sampler.INTERVAL_MILLIS;
      node.recent().addSample(sampler.sample(timeMillis, System.nanoTime(), node.disk().usage()));
      sampled = now;
      members.probe();
    }
    if (now % SAMPLES_PER_PRUNING == 0) {
      try (ReadView view = node.store().view()) {
        requests.volumes().retain(name -> VolumeQueries.volume(view, name) != null);
        requests.buckets().retain(name -> ObjectQueries.bucket(view, name) != null);
      }
    }
    verdict.refresh();
  }

  @Override
  public void close() {
    duty.close();
    var _ = duty.awaitEnd(CLOSE_LIMIT);
    audit.close();
  }
}
