package dev.trivet.logs;

import java.io.Serial;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/**
 * Writes one line per call to standard error, also under concurrency. Libraries warn about
 * conditions that are normal here, with a full stack trace for each message. Unless their details
 * are enabled, their warnings have no stack trace, and repeated warnings and errors are suppressed.
 */
final class LineLogger extends LegacyAbstractLogger {
  @Serial private static final long serialVersionUID = 1;

  private final transient Repeats repeats = new Repeats();

  LineLogger(String name) {
    this.name = name;
  }

  @Override
  protected @Nullable String getFullyQualifiedCallerName() {
    return null;
  }

  @Override
  protected void handleNormalizedLoggingCall(
      Level level,
      @Nullable Marker marker,
      @Nullable String template,
      Object @Nullable [] arguments,
      @Nullable Throwable error) {
    LogOptions options = LogOptions.current();
    String words = template == null ? "" : template;
    String formatted = MessageFormatter.basicArrayFormat(words, arguments);
    String message = formatted == null ? "" : formatted;
    if (options.suppressesRepeats(name)) {
      OptionalLong heldBack = repeats.admit(message, System.nanoTime());
      if (heldBack.isEmpty()) {
        return;
      }
      if (heldBack.getAsLong() > 0) {
        message += " (and %d more like it before)".formatted(heldBack.getAsLong());
      }
    }
    LogLine line =
        new LogLine(
            Instant.now(),
            level,
            options.node(),
            name,
            marker == null || !name.startsWith("dev.trivet.")
                ? LogLine.derivedId(name, words)
                : marker.getName(),
            message,
            LogLine.formatError(error, options.isBrief(name, level)));
    System.err.println(line.format(options.format()));
  }

  @Override
  public boolean isTraceEnabled() {
    return LogOptions.current().logs(name, Level.TRACE);
  }

  @Override
  public boolean isDebugEnabled() {
    return LogOptions.current().logs(name, Level.DEBUG);
  }

  @Override
  public boolean isInfoEnabled() {
    return LogOptions.current().logs(name, Level.INFO);
  }

  @Override
  public boolean isWarnEnabled() {
    return LogOptions.current().logs(name, Level.WARN);
  }

  @Override
  public boolean isErrorEnabled() {
    return true;
  }
}
