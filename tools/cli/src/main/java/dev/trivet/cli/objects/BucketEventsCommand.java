package dev.trivet.cli.objects;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.webhooks.BucketEventRules;
import dev.trivet.proto.webhooks.EventRule;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code trivet bucket events}. */
@Command(name = "events", description = "Send a bucket's changes to a webhook.")
final class BucketEventsCommand {
  @Command(
      name = "add",
      description = "Add a rule. Needs the bucket's owner or root.",
      footer = "Example: trivet bucket events add photos thumbnails --event created --suffix .jpg")
  void add(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(index = "0", paramLabel = "BUCKET", description = "The bucket.") String name,
      @Parameters(
              index = "1",
              paramLabel = "WEBHOOK",
              description = "The name of a webhook of type events.")
          String webhook,
      @Option(
              names = "--event",
              paramLabel = "EVENT",
              split = ",",
              defaultValue = "created,removed,expired",
              description =
                  "created, removed, expired, tagged, or a name of S3 such as s3:ObjectCreated:Copy (default: ${DEFAULT-VALUE}).")
          List<String> events,
      @Option(
              names = "--prefix",
              paramLabel = "TEXT",
              defaultValue = "",
              description = "Only keys that begin with this.")
          String prefix,
      @Option(
              names = "--suffix",
              paramLabel = "TEXT",
              defaultValue = "",
              description = "Only keys that end with this.")
          String suffix,
      @Option(
              names = "--id",
              paramLabel = "ID",
              defaultValue = "",
              description = "A name for the rule (default: a generated one).")
          String id) {
    String bucket = BlobAddress.parseBucket(name);
    EventRule.Builder rule =
        EventRule.newBuilder().setId(id).setWebhook(webhook).setPrefix(prefix).setSuffix(suffix);
    events.forEach(event -> rule.addEvents(s3Name(event)));
    TrivetClient client = connection.client();
    List<EventRule> rules = new ArrayList<>(client.webhooks().eventRules(bucket).getRulesList());
    rules.add(rule.build());
    show(output, client.webhooks().setEventRules(bucket, rules));
    if ((prefix + suffix).contains("*")) {
      output.hint("A * in a prefix or suffix is no wildcard: it matches only that character.");
    }
  }

  @Command(
      name = "ls",
      description = "List a bucket's event rules.",
      footer = "Example: trivet bucket events ls photos")
  void list(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(index = "0", paramLabel = "BUCKET", description = "The bucket.") String name) {
    String bucket = BlobAddress.parseBucket(name);
    show(output, connection.client().webhooks().eventRules(bucket));
  }

  @Command(
      name = "rm",
      description = "Remove a rule. Events that are queued already are still delivered.",
      footer = "Example: trivet bucket events rm photos thumbnails")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(index = "0", paramLabel = "BUCKET", description = "The bucket.") String name,
      @Parameters(
              index = "1",
              paramLabel = "RULE",
              description = "The id of a rule, or the name of a webhook for all its rules.")
          String which) {
    String bucket = BlobAddress.parseBucket(name);
    String wanted = which.strip();
    TrivetClient client = connection.client();
    List<EventRule> rules = new ArrayList<>(client.webhooks().eventRules(bucket).getRulesList());
    if (!rules.removeIf(rule -> rule.getId().equals(wanted))
        && !rules.removeIf(rule -> rule.getWebhook().equals(wanted))) {
      throw new CommandFailure(
          ErrorCode.WEBHOOK_NOT_FOUND.exception(
              "bucket " + bucket + " has no rule with this id or webhook"),
          "list its rules with 'trivet bucket events ls " + bucket + "'");
    }
    var _ = client.webhooks().setEventRules(bucket, rules);
    output.done("removed " + wanted + " from the event rules of bucket " + bucket);
  }

  private static String s3Name(String event) {
    return switch (event.strip().toLowerCase(Locale.ROOT)) {
      case "created", "create", "put" -> "s3:ObjectCreated:*";
      case "removed", "remove", "deleted", "delete" -> "s3:ObjectRemoved:*";
      case "expired" -> "s3:LifecycleExpiration:*";
      case "tagged" -> "s3:ObjectTagging:*";
      default -> event;
    };
  }

  private static void show(Output output, BucketEventRules rules) {
    Table table = new Table("ID", "WEBHOOK", "KEYS", "EVENTS");
    for (EventRule rule : rules.getRulesList()) {
      table.row(
          rule.getId(),
          rule.getWebhook(),
          (rule.getPrefix() + "*" + rule.getSuffix()).replaceAll("\\p{Cc}", "?"),
          String.join(",", rule.getEventsList()));
    }
    output.show(
        () -> rules,
        () -> rules.getRulesList().stream().map(EventRule::getId).toList(),
        () -> table.print(output));
  }
}
