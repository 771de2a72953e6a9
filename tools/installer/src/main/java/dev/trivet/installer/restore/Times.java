package dev.trivet.installer.restore;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the times by which a user chooses a snapshot or a backup. */
public final class Times {
  /** For the help and for errors. */
  public static final String EXAMPLES = "2027-01-09T14:00, yesterday or '3 hours ago'";

  private static final Pattern AGO = Pattern.compile("(\\d{1,5}) ?(minute|hour|day|week)s? ago");
  private static final Pattern DATE =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d)(?:[t ](\\d\\d:\\d\\d(:\\d\\d)?)(z|[+-]\\d\\d:\\d\\d)?)?");

  private Times() {}

  /** Users type the time of this machine's zone. */
  public static Clock localClock() {
    return Clock.system(ZoneId.systemDefault());
  }

  /**
   * The last instant that a text stands for; empty if it is no time. A date is its midnight, and
   * "yesterday" is this time of the day before. Without an offset, a time is in the clock's zone. A
   * time with seconds includes that second, because listings print no more.
   *
   * @throws TrivetException INVALID_ARGUMENT for a date that does not exist
   */
  private static Optional<Instant> parse(String given, Clock clock) {
    String text = given.strip().toLowerCase(Locale.ROOT);
    Matcher ago = AGO.matcher(text.equals("yesterday") ? "1 day ago" : text);
    if (ago.matches()) {
      ChronoUnit unit = ChronoUnit.valueOf(ago.group(2).toUpperCase(Locale.ROOT) + "S");
      return Optional.of(
          clock
              .instant()
              .atZone(clock.getZone())
              .minus(Long.parseLong(ago.group(1)), unit)
              .toInstant());
    }
    Matcher date = DATE.matcher(text);
    if (!date.matches()) {
      return Optional.empty();
    }
    try {
      ZoneId zone =
          date.group(4) == null
              ? clock.getZone()
              : ZoneOffset.of(date.group(4).toUpperCase(Locale.ROOT));
      Instant time =
          LocalDateTime.parse(
                  date.group(1) + "T" + Objects.requireNonNullElse(date.group(2), "00:00"))
              .atZone(zone)
              .toInstant();
      return Optional.of(date.group(3) == null ? time : time.plusMillis(999));
    } catch (DateTimeException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no time '%s'; write one like %s".formatted(given.strip(), EXAMPLES), e);
    }
  }

  /**
   * Whether a text has the form of a time, or is "latest". A snapshot of that name is meant first.
   */
  public static boolean isTime(String given) {
    String text = given.strip().toLowerCase(Locale.ROOT);
    return text.matches("latest|yesterday")
        || AGO.matcher(text).matches()
        || DATE.matcher(text).matches();
  }

  /** Like {@link #parse}, but also takes "latest", which lies after all other times. */
  public static Optional<Instant> limitOf(String text, Clock clock) {
    return text.strip().equalsIgnoreCase("latest") ? Optional.of(Instant.MAX) : parse(text, clock);
  }

  /** Completes "the newest snapshot" or "no backup"; empty for "latest". */
  public static String describe(Instant limit) {
    return limit.equals(Instant.MAX) ? "" : " before " + limit.truncatedTo(ChronoUnit.SECONDS);
  }

  /** Of one volume's snapshots, the one with this name, or else the newest up to this time. */
  public static Optional<VolumeSnapshot> choose(
      List<VolumeSnapshot> oldestFirst, String text, Clock clock) {
    return oldestFirst.stream()
        .filter(each -> each.getName().equals(text))
        .findFirst()
        .or(() ->
            limitOf(text, clock)
                .flatMap(limit ->
                    oldestFirst.reversed().stream()
                        .filter(
                            each -> !Instant.ofEpochMilli(each.getCreatedMillis()).isAfter(limit))
                        .findFirst()));
  }
}
