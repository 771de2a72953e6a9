package dev.trivet.cli.options;

import dev.trivet.client.ByteSize;
import dev.trivet.client.Durations;
import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Reads sizes and durations, and warns about a number without a unit that is too small to be meant
 * as bytes or seconds. The value is still used as it is written.
 */
public final class Quantities {
  private static final long PLAUSIBLE_BYTES = 1 << 20;

  private Quantities() {}

  /** A quota or a similar size, for which less than 1 MiB is implausible. */
  public static long size(String option, String text, Consumer<String> warnings) {
    long bytes = ByteSize.parse(text);
    if (isBare(text) && bytes > 0 && bytes < PLAUSIBLE_BYTES) {
      warnings.accept(
          "warning: %s %d means %d bytes; add a unit for more, as in %dm or %dg"
              .formatted(option, bytes, bytes, bytes, bytes));
    }
    return bytes;
  }

  /** Bytes per second; the text may end in "/s". */
  public static long rate(String option, String text, Consumer<String> warnings) {
    return size(option, text.strip().replaceFirst("(?i) */s$", ""), warnings);
  }

  /** A duration for which a positive number of seconds below {@code plausible} gets a warning. */
  public static Duration duration(
      String option, String text, Duration plausible, Consumer<String> warnings) {
    Duration duration = Durations.parse(text);
    if (isBare(text) && duration.isPositive() && duration.compareTo(plausible) < 0) {
      String number = text.strip();
      warnings.accept(
          "warning: %s %s means %s seconds; add a unit for longer, as in %sh or %sd"
              .formatted(option, number, number, number, number));
    }
    return duration;
  }

  /** A duration after which data is destroyed or moved, so that a wrong unit is costly. */
  public static Duration durationWithUnit(String option, String text) {
    Duration duration = Durations.parse(text);
    if (isBare(text) && duration.isPositive()) {
      String number = text.strip();
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "%s %s needs a unit, as in %ss, %sh or %sd"
              .formatted(option, number, number, number, number));
    }
    return duration;
  }

  private static boolean isBare(String text) {
    return text.strip().matches("[0-9.]+");
  }
}
