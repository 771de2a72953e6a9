package dev.trivet.cli.webhooks;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.ListWebhooksResponse;
import dev.trivet.proto.webhooks.Webhook;
import dev.trivet.proto.webhooks.WebhookSettings;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code trivet webhook}. */
@Command(
    name = "webhook",
    description = "Send alerts, heartbeats and bucket events to URLs. Needs the root role.",
    subcommands = WebhookSetCommand.class)
public final class WebhooksCommand {
  @Command(
      name = "ls",
      description = "List the webhooks and their errors. Of a URL, only the host is shown.",
      footer = "Example: trivet webhook ls")
  void list(@Mixin Connection connection, @Mixin Output output) {
    ListWebhooksResponse all = connection.client().webhooks().list();
    output.show(
        () -> all,
        () -> all.getWebhooksList().stream().map(Webhook::getName).toList(),
        () -> table(all).print(output));
  }

  @Command(
      name = "test",
      description = "Have a node send a test message. Exits with 7 unless the receiver accepts it.",
      footer = "Example: trivet webhook test ops")
  void test(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The webhook.") String name) {
    output.done(
        connection.client().webhooks().test(name).getOrigin() + " accepted the test message");
  }

  @Command(
      name = "rm",
      description = "Remove a webhook that no bucket uses, and discard its queued events.",
      footer = "Example: trivet webhook rm ops")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The webhook.") String name) {
    long queued = connection.client().webhooks().remove(name).getQueuedEvents();
    output.done("removed webhook " + name + (queued == 0 ? "" : "; events discarded: " + queued));
  }

  @Command(
      name = "dismiss",
      description = "Reset the count of dropped events, which ends the verdict's finding.",
      footer = "Example: trivet webhook dismiss thumbnails")
  void dismiss(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The webhook.") String name) {
    output.done(
        "dismissed the dropped events of webhook "
            + connection.client().webhooks().dismiss(name).getName());
  }

  @Command(
      name = "skip",
      description = "Discard the oldest event of a failing webhook, so that the others can follow.",
      footer = "Example: trivet webhook skip thumbnails")
  void skip(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "NAME", description = "The webhook.") String name) {
    BucketEvent event = connection.client().webhooks().skip(name);
    String object = event.getBucket() + "/" + event.getKey();
    output.result(
        event, object, "skipped " + event.getName() + " of " + object.replaceAll("\\p{Cc}", "?"));
  }

  static String typeOf(Webhook webhook) {
    return webhook.getSettings().getType().name().toLowerCase(Locale.ROOT);
  }

  private static Table table(ListWebhooksResponse all) {
    Table table = new Table("NAME", "TYPE", "RECEIVER", "DETAILS", "STATE");
    for (Webhook webhook : all.getWebhooksList()) {
      table.row(
          webhook.getName(),
          typeOf(webhook),
          webhook.getOrigin().isEmpty() ? "-" : webhook.getOrigin(),
          details(webhook)
              + (webhook.getHasToken() ? ", token" : "")
              + (webhook.getSettings().hasCaCertificates() ? ", private CA" : ""),
          webhook.getError().isEmpty()
              ? (webhook.getIsConfirmed() ? "works" : "not confirmed")
              : "failing since "
                  + Output.time(webhook.getFailingSinceMillis())
                  + ": "
                  + webhook.getError());
    }
    return table;
  }

  private static String details(Webhook webhook) {
    WebhookSettings settings = webhook.getSettings();
    return switch (settings.getType()) {
      case EVENTS ->
          "buckets %s*, %s of %s queued, %s dropped"
              .formatted(
                  settings.getBucketPrefix(),
                  webhook.getQueuedEvents(),
                  settings.getQueueLimit(),
                  webhook.getDroppedEvents());
      case HEARTBEAT -> "every " + settings.getIntervalMillis() / 1000 + "s";
      default -> "delay " + settings.getDelayMillis() / 1000 + "s";
    };
  }
}
