package dev.trivet.client.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.volumes.SnapshotSchedule;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The text form of a snapshot schedule, such as {@code hourly=24,daily=7,weekly=4}. */
public final class SnapshotSchedules {
  private static final Pattern PART =
      Pattern.compile("\\G(hourly|daily|weekly|monthly)\\s*[=:]\\s*(\\d{1,9})(?:[\\s,;]+|$)");

  private SnapshotSchedules() {}

  /**
   * Parses a schedule; {@code none} is the empty one.
   *
   * @throws TrivetException INVALID_ARGUMENT
   */
  public static SnapshotSchedule parse(String text) {
    String plain = text.strip().toLowerCase(Locale.ROOT);
    if (plain.equals("none") || plain.equals("off")) {
      return SnapshotSchedule.getDefaultInstance();
    }
    Map<String, Integer> kept = new HashMap<>();
    Matcher part = PART.matcher(plain);
    int end = 0;
    while (part.find() && kept.put(part.group(1), Integer.valueOf(part.group(2))) == null) {
      end = part.end();
    }
    if (end == 0 || end < plain.length()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a snapshot schedule says once for each period how many snapshots to keep, such as"
              + " hourly=24,daily=7,weekly=4,monthly=12, or is 'none'; got '"
              + text
              + "'");
    }
    return SnapshotSchedule.newBuilder()
        .setHourly(kept.getOrDefault("hourly", 0))
        .setDaily(kept.getOrDefault("daily", 0))
        .setWeekly(kept.getOrDefault("weekly", 0))
        .setMonthly(kept.getOrDefault("monthly", 0))
        .build();
  }

  /** The text that {@link #parse} reads. */
  public static String format(SnapshotSchedule schedule) {
    StringJoiner text = new StringJoiner(",").setEmptyValue("none");
    add(text, "hourly", schedule.getHourly());
    add(text, "daily", schedule.getDaily());
    add(text, "weekly", schedule.getWeekly());
    add(text, "monthly", schedule.getMonthly());
    return text.toString();
  }

  private static void add(StringJoiner text, String period, int kept) {
    if (kept > 0) {
      text.add(period + "=" + kept);
    }
  }
}
