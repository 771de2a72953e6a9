package dev.trivet.api.webhooks;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.Store;
import io.grpc.BindableService;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * A node's webhooks. Owns the duty {@code webhooks}, which looks for new ones every second and
 * starts a duty for each. Thread-safe.
 */
public final class WebhookDispatcher implements MetricSource, AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private final TargetCipher cipher;
  private final DeliveryContext node;
  private final DutyRunner runner;
  private final Duty duty =
      Duty.named("webhooks", Schedule.every(Duration.ofSeconds(1)))
          .logging(DutyEvents.failingAs(getMarker("Webhooks.start-failed")))
          .running(this::startWorkers);

  /** By webhook id. */
  private final Map<Long, Duty> running = new ConcurrentHashMap<>();

  /**
   * Creates a dispatcher that is not yet started.
   *
   * @param log proposes as the node, not as a user
   * @param secret encrypts the URLs
   * @param status must work without a quorum
   */
  public WebhookDispatcher(
      CommandLog log,
      Store store,
      ClusterSecret secret,
      Supplier<ClusterStatusResponse> status,
      DutyRunner runner) {
    this.runner = runner;
    this.cipher = new TargetCipher(secret, new SecureRandom());
    this.node = new DeliveryContext(log, store, new HttpSender(cipher, REQUEST_TIMEOUT), status);
  }

  public void start() {
    runner.start(duty);
  }

  /** The service for the client port. Its log must propose as the caller. */
  public BindableService service(CommandLog signed, ObjectStore objects, AuthInterceptor auth) {
    return new WebhooksService(node, cipher, signed, objects, auth);
  }

  private void startWorkers() {
    running.values().removeIf(Duty::hasEnded);
    for (WebhookRecord webhook : node.read(WebhookRows::all)) {
      if (!running.containsKey(webhook.getId())) {
        running.put(webhook.getId(), runner.start(new WebhookWorker(node, webhook).duty()));
      }
    }
  }

  @Override
  public void addTo(MetricsPage page) {
    List<WebhookRecord> all = node.read(WebhookRows::active);
    page.gauge(
        "trivet_webhooks_failing",
        "Webhooks whose last request failed.",
        all.stream().filter(webhook -> !webhook.getError().isEmpty()).count());
    page.gauge(
        "trivet_webhook_queued_events",
        "Bucket events that wait for delivery.",
        all.stream().mapToLong(WebhookRows::queued).sum());
    page.gauge(
        "trivet_webhook_dropped_events",
        "Bucket events that were dropped and not yet dismissed.",
        all.stream().mapToLong(WebhookRecord::getDroppedEvents).sum());
  }

  @Override
  public void close() {
    duty.close();
    var _ = duty.awaitEnd(CLOSE_LIMIT);
    running.values().forEach(Duty::close);
    for (Duty worker : running.values()) {
      if (!worker.awaitEnd(CLOSE_LIMIT)) {
        return;
      }
    }
  }
}
