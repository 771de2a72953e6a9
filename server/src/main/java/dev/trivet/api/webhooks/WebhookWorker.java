package dev.trivet.api.webhooks;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.Schedule;
import dev.trivet.proto.webhooks.WebhookProgress;
import dev.trivet.proto.webhooks.WebhookRecord;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The duty of one webhook. It ends when the webhook is gone. */
final class WebhookWorker {
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final DeliveryContext node;
  private final String name;
  private final long id;
  private final AlertDelivery alerts;
  private final EventDelivery events;
  private final RequestTimer heartbeats = new RequestTimer();

  WebhookWorker(DeliveryContext node, WebhookRecord webhook) {
    this.node = node;
    this.name = webhook.getName();
    this.id = webhook.getId();
    this.alerts = new AlertDelivery(node, id);
    this.events = new EventDelivery(node);
  }

  /** It is named after the webhook's id, because anyone can read a duty's name. */
  Duty duty() {
    return Duty.named("webhook-" + id, Schedule.every(PAUSE).startingAtOnce())
        .logging(
            new DutyEvents(
                getMarker("Webhooks.step-failed"),
                getMarker("Webhooks.step-unfinished"),
                DutyEvents.DEFAULT.recovered()))
        .paced(this::stepUnlessGone);
  }

  /** Returns the pause before the next step, or null if the webhook is gone. */
  private @Nullable Duration stepUnlessGone() throws InterruptedException {
    WebhookRecord webhook = node.find(name);
    return webhook == null || webhook.getId() != id ? null : step(webhook);
  }

  private Duration step(WebhookRecord webhook) throws InterruptedException {
    if (webhook.getIsRemoved()) {
      if (node.isLeader()) {
        node.record(webhook, WebhookProgress.newBuilder().setHead(webhook.getTail()));
      }
      return PAUSE;
    }
    return switch (webhook.getConfig().getSettings().getType()) {
      case JSON, NTFY, SLACK -> alerts.step(webhook);
      case EVENTS -> node.isLeader() ? events.step(webhook) : PAUSE;
      case HEARTBEAT -> heartbeat(webhook);
      case WEBHOOK_TYPE_UNSPECIFIED, UNRECOGNIZED -> PAUSE;
    };
  }

  /** Only a confirmed leader sends one, so heartbeats also stop when the quorum is lost. */
  private Duration heartbeat(WebhookRecord webhook) throws InterruptedException {
    if (node.isLeader() && heartbeats.isDue(webhook)) {
      node.confirmLeadership();
      String error = node.sender().send(webhook.getConfig(), Payload.HEARTBEAT);
      heartbeats.schedule(error.isEmpty(), webhook.getConfig().getSettings().getIntervalMillis());
      node.recordResult(webhook, error);
    }
    return PAUSE;
  }
}
