package dev.trivet.api.internal.webhooks;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.internal.webhooks.WebhookRows;
import dev.trivet.store.Store;
import io.grpc.BindableService;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's webhooks. Owns the thread {@code webhooks}, which looks for new ones every second and
 * starts a thread for each. Thread-safe.
 */
public final class WebhookDispatcher implements MetricSource, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookDispatcher.class);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private final TargetCipher cipher;
  private final DeliveryContext node;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("webhooks").daemon().factory());
  private final ExecutorService workers =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().name("webhook").daemon().factory());

  /** By webhook id. Confined to the thread. */
  private final Map<Long, Future<?>> running = new HashMap<>();

  /**
   * Creates a dispatcher that is not yet started.
   *
   * @param log proposes as the node, not as a user
   * @param secret encrypts the URLs
   * @param status must work without a quorum
   */
  public WebhookDispatcher(
      CommandLog log, Store store, ClusterSecret secret, Supplier<ClusterStatusResponse> status) {
    this.cipher = new TargetCipher(secret, new SecureRandom());
    this.node = new DeliveryContext(log, store, new HttpSender(cipher, REQUEST_TIMEOUT), status);
  }

  public void start() {
    var _ = thread.scheduleWithFixedDelay(this::startWorkers, 1, 1, TimeUnit.SECONDS);
  }

  /** The service for the client port. Its log must propose as the caller. */
  public BindableService service(CommandLog signed, ObjectStore objects, AuthInterceptor auth) {
    return new WebhooksService(node, cipher, signed, objects, auth);
  }

  private void startWorkers() {
    try {
      running.values().removeIf(Future::isDone);
      for (WebhookRecord webhook : node.read(WebhookRows::all)) {
        if (!running.containsKey(webhook.getId())) {
          running.put(webhook.getId(), workers.submit(new WebhookWorker(node, webhook)::run));
        }
      }
    } catch (RuntimeException e) {
      // An exception that escaped would cancel all later runs.
      LOG.debug(getMarker("Webhooks.start-failed"), "failed to read the webhooks", e);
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
    for (ExecutorService executor : List.of(thread, workers)) {
      executor.shutdownNow();
      var _ = Uninterruptibles.awaitTerminationUninterruptibly(executor, CLOSE_LIMIT);
    }
  }
}
