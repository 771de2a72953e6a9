package dev.trivet.api.health;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.proto.webhooks.WebhookType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The verdict's findings about webhooks that fail or have dropped events. */
public final class WebhookFindings {
  /** A receiver may restart without a finding. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  private static final Set<WebhookType> ALERTS =
      Set.of(WebhookType.JSON, WebhookType.NTFY, WebhookType.SLACK);

  private WebhookFindings() {}

  public static List<Finding> of(List<WebhookRecord> webhooks, long nowMillis) {
    List<Finding> findings = new ArrayList<>();
    for (WebhookRecord webhook : webhooks) {
      String name = webhook.getName();
      long dropped = webhook.getDroppedEvents();
      if (dropped > 0) {
        findings.add(
            Findings.warning(
                Finding.Kind.EVENTS_DROPPED,
                "Webhook "
                    + name
                    + " has dropped "
                    + dropped
                    + (dropped == 1 ? " bucket event" : " bucket events"),
                "check its receiver and queue limit, list the buckets to find what was missed, and run 'trivet webhook dismiss "
                    + name
                    + "'"));
      }
      if (webhook.getConfig().getOrigin().isEmpty()) {
        findings.add(
            Findings.warning(
                Finding.Kind.WEBHOOK_FAILING,
                "Bucket events are waiting for webhook " + name + ", which has no URL",
                "run 'trivet webhook set " + name + " URL'"));
      } else if (!webhook.getError().isEmpty()
          && nowMillis - webhook.getFailingSinceMillis() >= GRACE.toMillis()) {
        findings.add(
            Findings.warning(
                Finding.Kind.WEBHOOK_FAILING,
                "Webhook " + name + " is failing (" + webhook.getError() + ")",
                "repair its receiver or its URL, and run 'trivet webhook test " + name + "'"));
      }
    }
    ofAlerts(webhooks).ifPresent(findings::add);
    return findings;
  }

  /** There is no grace for this, because no message will tell of the next problem. */
  private static Optional<Finding> ofAlerts(List<WebhookRecord> webhooks) {
    List<WebhookRecord> alerting =
        webhooks.stream()
            .filter(webhook -> ALERTS.contains(webhook.getConfig().getSettings().getType()))
            .toList();
    if (alerting.isEmpty() || alerting.stream().anyMatch(webhook -> webhook.getError().isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(
        Findings.warning(
            Finding.Kind.ALERTS_UNDELIVERED,
            "Alerts reach nobody: the last message to "
                + Findings.join(alerting.stream().map(WebhookRecord::getName).toList())
                + " failed",
            "repair the receiver or its URL, and run 'trivet webhook test "
                + alerting.getFirst().getName()
                + "'"));
  }
}
