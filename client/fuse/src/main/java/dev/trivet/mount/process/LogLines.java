package dev.trivet.mount.process;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.proto.mount.LogEvent;
import java.util.Base64;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** Log events as lines of the child's standard error. It uses only what SLF4J 1.7 has. */
final class LogLines {
  private static final String PREFIX = "trivet-log ";

  private LogLines() {}

  static String encode(LogEvent event) {
    return PREFIX + Base64.getEncoder().encodeToString(event.toByteArray());
  }

  /** In the parent: logs a line of the child, or returns false if it is other output. */
  static boolean replay(String line) {
    if (!line.startsWith(PREFIX)) {
      return false;
    }
    LogEvent event;
    try {
      event = LogEvent.parseFrom(Base64.getDecoder().decode(line.substring(PREFIX.length())));
    } catch (InvalidProtocolBufferException | IllegalArgumentException _) {
      // The JVM has written into the middle of the line.
      return false;
    }
    Logger log = LoggerFactory.getLogger(event.getLogger());
    Marker id = event.getEventId().isEmpty() ? null : getMarker(event.getEventId());
    switch (event.getLevel()) {
      case "ERROR" -> log.error(id, "{}", event.getMessage());
      case "WARN" -> log.warn(id, "{}", event.getMessage());
      default -> log.info(id, "{}", event.getMessage());
    }
    return true;
  }
}
