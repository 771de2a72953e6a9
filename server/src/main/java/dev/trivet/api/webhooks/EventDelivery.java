package dev.trivet.api.webhooks;

import com.google.common.util.concurrent.Futures;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.WebhookConfig;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Sends one webhook's queued events while this node is the leader.
 *
 * <p>A batch starts at the queue's head and ends before the first key that it has already. Its
 * events are sent concurrently, and then the new head is committed. So an event is sent only once
 * its key's previous event has left the queue, and no later leader can repeat that one.
 *
 * <p>Confined to the webhook's thread, except for {@link #sendAll}.
 */
final class EventDelivery {
  private static final int MAX_BATCH = 128;
  private static final int CONCURRENT_REQUESTS = 4;
  private static final Duration IDLE_PAUSE = Duration.ofMillis(100);

  /** With a slow receiver, progress is committed and a new URL is noticed after this time. */
  private static final Duration BATCH_TIME = Duration.ofSeconds(2);

  private record Queued(long position, BucketEvent event) {}

  private final DeliveryContext node;
  private final RequestTimer timer = new RequestTimer();

  /** The positions of one batch that were accepted and are still queued. Retries leave them out. */
  private final Set<Long> accepted = ConcurrentHashMap.newKeySet();

  private long failedHead = -1;

  EventDelivery(DeliveryContext node) {
    this.node = node;
  }

  /** Sends at most one batch, and returns the pause before the next. */
  Duration step(WebhookRecord seen) throws InterruptedException {
    if (WebhookRows.queued(seen) == 0 || (!timer.isDue(seen) && seen.getHead() == failedHead)) {
      return IDLE_PAUSE;
    }
    long term = node.log().leadership().term();
    node.confirmLeadership();
    WebhookRecord webhook;
    Queue<Queued> batch;
    try (ReadView view = node.store().view()) {
      webhook = WebhookRows.find(view, seen.getName());
      if (webhook == null || webhook.getId() != seen.getId()) {
        return IDLE_PAUSE;
      }
      batch = batch(view, webhook);
    }
    String error = sendConcurrently(webhook.getConfig(), batch, term);
    long head = webhook.getHead();
    while (accepted.contains(head)) {
      head++;
    }
    if (head > webhook.getHead()) {
      // The backoff starts again, or occasional errors would slow a long queue to a halt.
      timer.schedule(true, 0);
    }
    timer.schedule(error.isEmpty(), 0);
    failedHead = error.isEmpty() ? -1 : head;
    if (head > webhook.getHead()) {
      node.record(webhook, node.delivered().setHead(head).setError(error));
    } else if (!error.isEmpty()) {
      node.recordResult(webhook, error);
    }
    return Duration.ZERO;
  }

  private Queue<Queued> batch(Rows rows, WebhookRecord webhook) {
    accepted.removeIf(position -> position < webhook.getHead());
    assert accepted.size() <= MAX_BATCH : "accepted events lie outside of the batch";
    Queue<Queued> batch = new ConcurrentLinkedQueue<>();
    Set<String> keys = new HashSet<>();
    long end = Math.min(webhook.getTail(), webhook.getHead() + MAX_BATCH);
    for (long position = webhook.getHead(); position < end; position++) {
      BucketEvent event = WebhookRows.event(rows, webhook, position);
      if (!keys.add(event.getBucket() + "/" + event.getKey())) {
        break;
      }
      if (!accepted.contains(position)) {
        batch.add(new Queued(position, event));
      }
    }
    return batch;
  }

  /** Returns an error of the batch, or the empty string, once no request is in flight. */
  private String sendConcurrently(WebhookConfig config, Queue<Queued> batch, long term)
      throws InterruptedException {
    Callable<String> sender = () -> sendAll(config, batch, term);
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("webhook-events").factory())) {
      return threads.invokeAll(Collections.nCopies(CONCURRENT_REQUESTS, sender)).stream()
          .map(Futures::getUnchecked)
          .filter(error -> !error.isEmpty())
          .findFirst()
          .orElse("");
    }
  }

  /** Takes events from the shared batch. The first failure ends the batch for all threads. */
  private String sendAll(WebhookConfig config, Queue<Queued> batch, long term)
      throws InterruptedException {
    long began = System.nanoTime();
    while (node.isLeader()
        && node.log().leadership().term() == term
        && System.nanoTime() - began < BATCH_TIME.toNanos()) {
      Queued next = batch.poll();
      if (next == null) {
        break;
      }
      String error = node.sender().send(config, EventMessages.of(next.event()));
      if (!error.isEmpty()) {
        batch.clear();
        return error;
      }
      accepted.add(next.position());
    }
    return "";
  }
}
