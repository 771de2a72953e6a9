package dev.trivet.logs;

import dev.trivet.api.audit.AuditLog;
import org.slf4j.event.Level;

/**
 * The logging options. They are process-wide, like standard error, and set once before the first
 * event.
 *
 * @param node included in every line; empty until it is known
 */
public record LogOptions(Format format, Level level, String node) {
  /** What a line looks like. */
  public enum Format {
    text,
    json
  }

  /** Its lines are written at every level. */
  private static final String AUDIT = AuditLog.class.getName();

  private static volatile LogOptions current = new LogOptions(Format.text, Level.INFO, "");

  /** Applies these options to all later events. */
  public void use() {
    current = this;
  }

  static LogOptions current() {
    return current;
  }

  /**
   * Ratis and its dependencies log each request at info, so their threshold is one level higher.
   */
  boolean logs(String logger, Level event) {
    return logger.equals(AUDIT)
        || event.toInt() >= (isForeign(logger) ? raised(level) : level).toInt();
  }

  /** Whether an event is logged without its stack trace. */
  boolean isBrief(String logger, Level event) {
    return event == Level.WARN && suppressesRepeats(logger);
  }

  /**
   * Whether repeated events are suppressed. On a node that has lost its disk, Ratis logs an error
   * for every entry.
   */
  boolean suppressesRepeats(String logger) {
    return isForeign(logger) && !logs(logger, Level.INFO);
  }

  private static boolean isForeign(String logger) {
    return !logger.startsWith("dev.trivet.");
  }

  private static Level raised(Level level) {
    return switch (level) {
      case TRACE -> Level.DEBUG;
      case DEBUG -> Level.INFO;
      case INFO, WARN -> Level.WARN;
      case ERROR -> Level.ERROR;
    };
  }
}
