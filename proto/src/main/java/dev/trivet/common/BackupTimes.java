package dev.trivet.common;

import dev.trivet.proto.backup.BackupResult;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;

/**
 * The dates of backups, which come from the wall clock of the node that read them. The log's time
 * is no substitute: once a wrong clock has moved it ahead, it stays ahead of every wall clock.
 */
public final class BackupTimes {
  /** The start of a backup's id. */
  public static final DateTimeFormatter IN_ID =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** Clocks that are not synchronized may differ by this much without being called wrong. */
  private static final Duration TOLERANCE = Duration.ofMinutes(10);

  private BackupTimes() {}

  /** The date in the backup's id, or the log's time if the id has none. */
  public static long takenMillis(BackupResult backup) {
    try {
      return IN_ID.parse(backup.getBackupId().split("-", 2)[0], Instant::from).toEpochMilli();
    } catch (DateTimeParseException | ArithmeticException e) {
      return backup.getBeganMillis();
    }
  }

  /** Whether one of the two clocks was or is wrong, so that an age cannot be computed. */
  public static boolean isInFuture(long millis, long nowMillis) {
    return millis - nowMillis > TOLERANCE.toMillis();
  }
}
