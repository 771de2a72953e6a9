package dev.trivet.logs;

import com.google.gson.JsonObject;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * One log event.
 *
 * <p>As JSON the keys are {@code time} (UTC, milliseconds), {@code level}, {@code node}, {@code
 * event}, {@code logger}, {@code message}, and {@code error} if there is one. As text: time, level,
 * node, logger, message, and the stack trace on the same line.
 *
 * @param event identifies the statement. One that the manual names passes its id as an SLF4J
 *     marker, so that it survives a change of the class or the wording. The others get a {@link
 *     #derivedId}.
 */
record LogLine(
    Instant time,
    Level level,
    String node,
    String logger,
    String event,
    String message,
    String error) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final Pattern NO_LETTERS = Pattern.compile("[^a-z0-9]+");
  private static final int LONGEST_ID = 60;

  String format(LogOptions.Format format) {
    return format == LogOptions.Format.json ? json() : text();
  }

  private String text() {
    StringBuilder line = new StringBuilder();
    line.append(TIME.format(time)).append(' ').append("%-5s".formatted(level)).append(' ');
    if (!node.isEmpty()) {
      line.append(node).append(' ');
    }
    line.append(shortName(logger)).append(' ').append(oneLine(message));
    if (!error.isEmpty()) {
      line.append(" | ").append(oneLine(error));
    }
    return line.toString();
  }

  private String json() {
    JsonObject line = new JsonObject();
    line.addProperty("time", TIME.format(time));
    line.addProperty("level", level.toString());
    line.addProperty("node", node);
    line.addProperty("event", event);
    line.addProperty("logger", logger);
    line.addProperty("message", message);
    if (!error.isEmpty()) {
      line.addProperty("error", error);
    }
    return line.toString();
  }

  /** The event id of a statement that has no marker. */
  static String derivedId(String logger, String template) {
    String slug =
        NO_LETTERS
            .matcher(template.toLowerCase(Locale.ROOT))
            .replaceAll("-")
            .replaceAll("^-|-$", "");
    return shortName(logger)
        + (slug.isEmpty() ? "" : ".")
        + slug.substring(0, Math.min(slug.length(), LONGEST_ID));
  }

  private static String shortName(String logger) {
    return logger.substring(logger.lastIndexOf('.') + 1);
  }

  /**
   * Formats an error and its causes, with stack traces unless it is brief. Empty if there is no
   * error.
   */
  static String formatError(@Nullable Throwable error, boolean isBrief) {
    StringBuilder stack = new StringBuilder();
    for (Throwable at = error; at != null; at = at.getCause()) {
      stack.append(stack.isEmpty() ? "" : "\ncaused by ").append(at);
      if (!isBrief) {
        for (StackTraceElement frame : at.getStackTrace()) {
          stack.append("\n  at ").append(frame);
        }
      }
    }
    return stack.toString();
  }

  private static String oneLine(String text) {
    return text.replaceAll("\\s*[\\r\\n]+\\s*", " | ");
  }
}
