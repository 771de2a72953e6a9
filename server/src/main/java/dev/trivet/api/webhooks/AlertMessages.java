package dev.trivet.api.webhooks;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.webhooks.WebhookRecord;
import java.util.Map;

/** A verdict as plain JSON, for ntfy, or for Slack's incoming webhooks. */
final class AlertMessages {
  /** ntfy turns a body of over 4,096 bytes into an attachment, and a char takes up to three. */
  private static final int MAX_TEXT_CHARS = 1_250;

  enum Change {
    WORSE,
    BETTER,
    TEST
  }

  private AlertMessages() {}

  static Payload of(WebhookRecord webhook, Change change, ClusterStatusResponse status) {
    Verdict.Level level = status.getVerdict().getLevel();
    String title = "Trivet (" + webhook.getName() + "): " + headline(change, level);
    return switch (webhook.getConfig().getSettings().getType()) {
      case NTFY -> ntfy(title, change, status);
      case SLACK -> slack(title + "\n" + text(status));
      default -> json(webhook.getName(), change, status);
    };
  }

  private static String headline(Change change, Verdict.Level level) {
    return switch (change) {
      case TEST -> "test message";
      case WORSE -> level.name();
      case BETTER -> level == Verdict.Level.OK ? "recovered" : "better, now " + level;
    };
  }

  private static String text(ClusterStatusResponse status) {
    Verdict verdict = status.getVerdict();
    String lines = verdict.getSummary() + "\n" + String.join("\n", verdict.getDetailsList());
    return shortened(lines.strip())
        + "\nSent by "
        + status.getAnsweringMember()
        + " of cluster "
        + status.getClusterId()
        + ".";
  }

  private static String shortened(String text) {
    if (text.length() <= MAX_TEXT_CHARS) {
      return text;
    }
    boolean splitsPair = Character.isLowSurrogate(text.charAt(MAX_TEXT_CHARS));
    return text.substring(0, MAX_TEXT_CHARS - (splitsPair ? 1 : 0)) + "...";
  }

  /** HTTP has a header Priority too, which proxies replace. ntfy reads X-Priority first. */
  private static Payload ntfy(String title, Change change, ClusterStatusResponse status) {
    String raised = status.getVerdict().getLevel() == Verdict.Level.CRITICAL ? "urgent" : "high";
    String priority = change == Change.WORSE ? raised : "default";
    return new Payload(
        Map.of(
            "Content-Type",
            "text/plain; charset=utf-8",
            "Title",
            title,
            "Priority",
            priority,
            "X-Priority",
            priority),
        text(status));
  }

  /** Slack reads links and mentions between angle brackets, even without its markup. */
  private static Payload slack(String text) {
    JsonObject json = new JsonObject();
    json.addProperty("text", text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"));
    json.addProperty("mrkdwn", false);
    // Slack would fetch the URLs that a finding names.
    json.addProperty("unfurl_links", false);
    json.addProperty("unfurl_media", false);
    return Payload.of(json);
  }

  private static Payload json(String webhook, Change change, ClusterStatusResponse status) {
    JsonArray findings = new JsonArray();
    for (Finding finding : status.getVerdict().getFindingsList()) {
      JsonObject item = new JsonObject();
      item.addProperty("kind", finding.getKind().name());
      item.addProperty("level", finding.getLevel().name());
      item.addProperty("text", finding.getText());
      item.addProperty("next_step", finding.getNextStep());
      findings.add(item);
    }
    JsonObject json = new JsonObject();
    json.addProperty("change", change.name());
    json.addProperty("level", status.getVerdict().getLevel().name());
    json.addProperty("summary", status.getVerdict().getSummary());
    json.add("findings", findings);
    json.addProperty("webhook", webhook);
    json.addProperty("cluster_id", status.getClusterId());
    json.addProperty("node", status.getAnsweringMember());
    json.addProperty("time", Payload.timestamp(status.getClockMillis()));
    return Payload.of(json);
  }
}
