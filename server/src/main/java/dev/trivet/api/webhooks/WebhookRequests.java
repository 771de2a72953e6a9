package dev.trivet.api.webhooks;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.webhooks.WebhookSettings;
import dev.trivet.proto.webhooks.WebhookTarget;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.state.webhooks.WebhookRows;
import java.math.BigDecimal;
import java.util.regex.Pattern;

/**
 * Validates the name and settings of a webhook, and fills in defaults. Errors quote no text,
 * because a user may have put the URL in its place.
 */
final class WebhookRequests {
  private static final Pattern NAME = Pattern.compile("\\w[\\w.-]{0,62}");
  private static final Pattern BUCKET_PREFIX = Pattern.compile("[a-z0-9.-]{0,63}");
  private static final long DEFAULT_MILLIS = 60_000;
  private static final long MIN_MILLIS = 1_000;
  private static final long MAX_MILLIS = 24 * 3_600_000L;
  private static final long MAX_QUEUE_LIMIT = 1_000_000;

  private WebhookRequests() {}

  static String name(String given) {
    String name = given.strip();
    require(
        NAME.matcher(name).matches(),
        "a webhook's name has 1 to 63 letters, digits, '_', '.' and '-', and does not begin with '.' or '-'");
    return name;
  }

  /** The target to store. A token never follows the URL to another server unasked. */
  static WebhookTarget target(WebhookTarget given, WebhookTarget old) {
    WebhookTarget target = old.toBuilder().mergeFrom(given).build();
    if (!given.hasToken() && !old.getToken().isEmpty()) {
      require(
          ReceiverAddress.of(target).origin().equals(ReceiverAddress.of(old).origin()),
          "the webhook's token is for another scheme, host or port: give a token for this URL, or remove the token");
    }
    return target;
  }

  /** The settings to store: those given, then those of the webhook so far, then the defaults. */
  static WebhookSettings settings(WebhookSettings given, WebhookSettings old, String origin) {
    WebhookSettings all =
        WebhookSettings.newBuilder()
            .setType(typeAt(origin))
            .setDelayMillis(DEFAULT_MILLIS)
            .setIntervalMillis(DEFAULT_MILLIS)
            .setQueueLimit(WebhookRows.DEFAULT_QUEUE_LIMIT)
            .mergeFrom(old)
            .mergeFrom(given)
            .build();
    WebhookSettings.Builder kept = WebhookSettings.newBuilder();
    switch (all.getType()) {
      case JSON, NTFY, SLACK -> kept.setDelayMillis(period("delay", all.getDelayMillis()));
      case HEARTBEAT -> kept.setIntervalMillis(period("interval", all.getIntervalMillis()));
      case EVENTS -> {
        require(
            all.getQueueLimit() >= 1 && all.getQueueLimit() <= MAX_QUEUE_LIMIT,
            "the queue limit is 1 to " + MAX_QUEUE_LIMIT + " events, got " + all.getQueueLimit());
        require(
            BUCKET_PREFIX.matcher(all.getBucketPrefix()).matches(),
            "a bucket prefix is the start of a bucket name: up to 63 of a-z, 0-9, '.' and '-'");
        kept.setQueueLimit(all.getQueueLimit()).setBucketPrefix(all.getBucketPrefix());
      }
      case WEBHOOK_TYPE_UNSPECIFIED, UNRECOGNIZED ->
          throw ErrorCode.INVALID_ARGUMENT.exception("unknown type of webhook");
    }
    require(
        kept.hasDelayMillis() || !given.hasDelayMillis(),
        "only the types json, ntfy and slack have a delay");
    require(
        kept.hasIntervalMillis() || !given.hasIntervalMillis(),
        "only the type heartbeat has an interval");
    require(
        kept.hasQueueLimit() || !(given.hasQueueLimit() || given.hasBucketPrefix()),
        "only the type events has a queue limit and a bucket prefix");
    if (!given.getCaCertificates().isEmpty()) {
      require(origin.startsWith("https://"), "a CA needs a URL that begins with https://");
    }
    if (!all.getCaCertificates().isEmpty() && origin.startsWith("https://")) {
      kept.setCaCertificates(ReceiverTrust.certificatesIn(all.getCaCertificates()));
    }
    return kept.setType(all.getType()).build();
  }

  private static WebhookType typeAt(String origin) {
    if (origin.endsWith("://hooks.slack.com") || origin.endsWith("://hooks.slack-gov.com")) {
      return WebhookType.SLACK;
    }
    return origin.contains("://ntfy.") ? WebhookType.NTFY : WebhookType.JSON;
  }

  private static long period(String what, long millis) {
    require(
        millis >= MIN_MILLIS && millis <= MAX_MILLIS,
        "the "
            + what
            + " must be between 1 second and 24 hours, got "
            + BigDecimal.valueOf(millis, 3).stripTrailingZeros().toPlainString()
            + " s");
    return millis;
  }

  static void require(boolean isValid, String message) {
    if (!isValid) {
      throw ErrorCode.INVALID_ARGUMENT.exception(message);
    }
  }
}
