package dev.trivet.cli.backup;

import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Durations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupSchedule;
import java.time.Duration;
import java.util.Locale;

/** Parses the intervals of commands that keep running. */
public final class Intervals {
  /** A shorter interval without a unit was probably meant as minutes or hours. */
  private static final Duration PLAUSIBLE = Duration.ofMinutes(2);

  /** How often a schedule verifies by default. */
  public static final String VERIFY_EVERY = "7d";

  private Intervals() {}

  /**
   * Parses the two intervals of scheduled backups.
   *
   * @param verifyEvery "0" or "never" for no verification
   */
  public static BackupSchedule schedule(String every, String verifyEvery, Output output) {
    if (isImplausible(every)) {
      // With --keep-last, the backups of a few minutes would replace all older ones.
      var _ = Quantities.durationWithUnit("--every", every);
    }
    long intervalMillis = parse("--every", every, output).toMillis();
    return verifying(verifyEvery, output).toBuilder().setIntervalMillis(intervalMillis).build();
  }

  /** A schedule of verifications only, for backups that another program starts. */
  static BackupSchedule verifying(String verifyEvery, Output output) {
    boolean verifies = !verifyEvery.strip().matches("(?i)0[smhd]?|never");
    return BackupSchedule.newBuilder()
        .setVerifyIntervalMillis(
            verifies ? parse("--verify-every", verifyEvery, output).toMillis() : 0)
        .build();
  }

  public static Duration parse(String option, String text, Output output) {
    Duration interval = Durations.parse(text);
    if (interval.toSeconds() < 1 || interval.toDays() > 366) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          option + " must be between 1s and 366d, got " + text);
    }
    if (isImplausible(text)) {
      output.hint(
          "warning: "
              + option
              + " N means N seconds; for minutes or hours, write Nm or Nh"
                  .replace("N", text.strip()));
    }
    return interval;
  }

  /** Such as 6h or 1h30m. */
  public static String format(long millis) {
    return Duration.ofMillis(millis).toString().substring(2).toLowerCase(Locale.ROOT);
  }

  private static boolean isImplausible(String text) {
    return text.strip().matches("[0-9.]+") && Durations.parse(text).compareTo(PLAUSIBLE) < 0;
  }
}
