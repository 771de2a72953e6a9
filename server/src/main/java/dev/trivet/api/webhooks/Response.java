package dev.trivet.api.webhooks;

import dev.trivet.proto.webhooks.WebhookType;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a receiver has responded.
 *
 * @param body its start
 * @param retryAfter the value of that header; empty for none
 */
record Response(int status, String body, String retryAfter) {
  /** A receiver that is back sooner than it has announced must not miss alerts for long. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  private static final Pattern SLACK_ERROR = Pattern.compile("[a-z]{1,20}(_[a-z]{1,20}){1,6}");
  private static final Pattern SLACK_NOT_OK = Pattern.compile("\\{\\s*\"ok\"\\s*:\\s*false");
  private static final Pattern NTFY_CODE = Pattern.compile("\\{\\s*\"code\"\\s*:\\s*(\\d{5})\\b");

  /** Empty if the request was accepted. A body may quote the URL, so only its code is shown. */
  String error(WebhookType type) {
    String error = "the receiver responded with HTTP " + status;
    return switch (status / 100) {
      case 0 -> "the response is not HTTP";
      case 2 -> errorDespiteSuccess(type);
      case 3 -> error + ", and redirects are not followed";
      default -> error + reason(type);
    };
  }

  private String errorDespiteSuccess(WebhookType type) {
    if (type == WebhookType.SLACK && SLACK_NOT_OK.matcher(body).lookingAt()) {
      return "Slack rejected the message; the URL must be that of an incoming webhook";
    }
    // So responds healthchecks.io, and nobody would miss the heartbeat.
    return type == WebhookType.HEARTBEAT && body.strip().equals("OK (not found)")
        ? "the monitor does not know this check"
        : "";
  }

  private String reason(WebhookType type) {
    if (type == WebhookType.SLACK && SLACK_ERROR.matcher(body.strip()).matches()) {
      return " (" + body.strip() + ")";
    }
    Matcher code = NTFY_CODE.matcher(body);
    if (type != WebhookType.NTFY || !code.lookingAt()) {
      return "";
    }
    String meaning =
        switch (code.group(1)) {
          case "40009", "40017", "40024", "40401" ->
              ": the URL must end with a topic of up to 64 letters, digits, '-' and '_'";
          case "40101", "40301" -> ": the topic needs a token that may publish to it";
          case "42908" -> ": the daily limit of messages is reached";
          default -> "";
        };
    return " (ntfy's code " + code.group(1) + meaning + ")";
  }

  /** How long the receiver wants no request, by RFC 9110, section 10.2.3. */
  Duration requestedWait(Instant now) {
    if (status != 429 && status != 503) {
      return Duration.ZERO;
    }
    String text = retryAfter.strip();
    try {
      Duration wait =
          text.matches("\\d{1,18}")
              ? Duration.ofSeconds(Long.parseLong(text))
              : Duration.between(
                  now, ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant());
      return wait.isNegative() ? Duration.ZERO : wait.compareTo(MAX_WAIT) < 0 ? wait : MAX_WAIT;
    } catch (DateTimeParseException _) {
      return Duration.ZERO;
    }
  }
}
