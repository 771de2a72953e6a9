package dev.trivet.api.webhooks;

import static dev.trivet.api.webhooks.WebhookRequests.require;

import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.webhooks.BucketEventRules;
import dev.trivet.proto.webhooks.EventRule;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.state.objects.BucketEvents;
import dev.trivet.state.webhooks.ObjectEvent;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads, validates and stores a bucket's event rules, alike for S3, gRPC and the console. */
public final class EventRules {
  private static final int MAX_RULES = 32;
  private static final int MAX_ID_BYTES = 255;
  private static final int MAX_FILTER_BYTES = 1_024;
  private static final Pattern MINIO_ARN = Pattern.compile("arn:minio:sqs:[^:]*:([^:]+):webhook");
  private static final List<String> SELECTORS =
      Stream.of(ObjectEvent.values())
          .flatMap(event -> event.selectors().stream())
          .distinct()
          .toList();

  private EventRules() {}

  static String arnOf(String webhook) {
    return "arn:aws:sqs:::" + webhook;
  }

  /** The name in an ARN: its last part, or the target's id in the form that MinIO uses. */
  public static String webhookIn(String arn) {
    Matcher minio = MINIO_ARN.matcher(arn);
    if (minio.matches()) {
      return minio.group(1);
    }
    return arn.startsWith("arn:") ? arn.substring(arn.lastIndexOf(':') + 1) : arn;
  }

  /** A bucket's rules and the webhooks that it may use. The caller has checked access. */
  public static BucketEventRules read(Rows rows, String bucket) {
    BucketEventRules.Builder result =
        BucketEventRules.newBuilder()
            .setBucket(bucket)
            .addAllRules(BucketEvents.rules(rows, bucket));
    for (WebhookRecord webhook : WebhookRows.active(rows)) {
      if (WebhookRows.accepts(webhook.getConfig().getSettings(), bucket)) {
        result.addWebhooks(webhook.getName());
      }
    }
    return result.build();
  }

  /**
   * Replaces all rules, and returns them as they were stored. A rule that repeats another is stored
   * once.
   */
  public static BucketEventRules replace(
      ObjectWriter writer, String bucket, List<EventRule> wanted) {
    require(wanted.size() <= MAX_RULES, "a bucket has at most " + MAX_RULES + " event rules");
    List<EventRule> rules = wanted.stream().map(EventRules::normalize).distinct().toList();
    require(
        rules.stream().map(EventRule::getId).distinct().count() == rules.size(),
        "two event rules have the same id");
    ConfigureBucket.Builder command =
        ConfigureBucket.newBuilder().setBucket(bucket).setKind(BucketConfig.Kind.NOTIFICATION);
    if (!rules.isEmpty()) {
      command.getConfigBuilder().addAllEventRules(rules);
    }
    var _ = writer.apply(ObjectCommand.newBuilder().setConfigureBucket(command));
    return BucketEventRules.newBuilder().setBucket(bucket).addAllRules(rules).build();
  }

  private static EventRule normalize(EventRule given) {
    String webhook = WebhookRequests.name(given.getWebhook());
    require(given.getEventsCount() > 0, "an event rule needs at least one event");
    require(
        Math.max(given.getIdBytes().size(), given.getArnBytes().size()) <= MAX_ID_BYTES
            && (given.getId() + given.getArn()).strip().chars().noneMatch(Character::isISOControl),
        "the id and the ARN of an event rule have at most 255 bytes, and no control characters");
    require(
        Math.max(given.getPrefixBytes().size(), given.getSuffixBytes().size()) <= MAX_FILTER_BYTES,
        "a prefix or suffix has at most 1024 bytes");
    EventRule.Builder rule =
        EventRule.newBuilder()
            .setWebhook(webhook)
            .setArn(webhookIn(given.getArn()).equals(webhook) ? given.getArn() : arnOf(webhook))
            .setElementValue(given.getElementValue())
            .setPrefix(given.getPrefix())
            .setSuffix(given.getSuffix())
            .addAllEvents(
                given.getEventsList().stream().map(EventRules::selector).distinct().toList());
    // A missing id follows from the content, so that adding the same rule again changes nothing.
    String digest = Hashing.sha256().hashBytes(rule.build().toByteArray()).toString();
    return rule.setId(
            given.getId().isBlank()
                ? webhook + "-" + digest.substring(0, 8)
                : given.getId().strip())
        .build();
  }

  private static String selector(String given) {
    String name = given.strip();
    return SELECTORS.stream()
        .filter(known ->
            Ascii.equalsIgnoreCase(known, name) || Ascii.equalsIgnoreCase(known, "s3:" + name))
        .findFirst()
        .orElseThrow(() ->
            ErrorCode.INVALID_ARGUMENT.exception(
                "the event '%s' is not supported; the events are %s"
                    .formatted(Ascii.truncate(name, 64, "..."), String.join(", ", SELECTORS))));
  }
}
