package dev.trivet.launch;

import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.client.Durations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.node.KeyRetention;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Option;

/** etcd's options for the automatic compaction of the key history. */
final class CompactionOptions implements CommandScoped {
  @Option(
      names = "--auto-compaction-mode",
      paramLabel = "MODE",
      defaultValue = "periodic",
      description =
          "How to read --auto-compaction-retention: periodic for a time, or revision for a number of revisions (default: ${DEFAULT-VALUE}).")
  private String mode = "";

  @Option(
      names = "--auto-compaction-retention",
      paramLabel = "AMOUNT",
      defaultValue = "0",
      description =
          "How much key history to keep, such as 24h. A time without a unit is in hours, and 0 keeps everything (default: ${DEFAULT-VALUE}).")
  private String retention = "";

  /** Throws INVALID_ARGUMENT for a malformed value. */
  KeyRetention read() {
    String amount = retention.isBlank() ? "0" : retention.strip();
    return switch (mode.strip().toLowerCase(Locale.ROOT)) {
      case "periodic", "" -> period(amount);
      case "revision" -> revisions(amount);
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "--auto-compaction-mode must be periodic or revision, got '" + mode + "'");
    };
  }

  private static KeyRetention period(String amount) {
    try {
      Duration length = Durations.parse(amount.matches("[0-9.]+") ? amount + "h" : amount);
      return length.isZero() ? new KeyRetention.All() : new KeyRetention.Period(length);
    } catch (TrivetException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--auto-compaction-retention must be a time such as 30m, 24h or 7d, got '" + amount + "'",
          e);
    }
  }

  private static KeyRetention revisions(String amount) {
    if (!amount.matches("[0-9]{1,18}")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--auto-compaction-retention must be a number of revisions in mode revision, got '"
              + amount
              + "'");
    }
    long count = Long.parseLong(amount);
    return count == 0 ? new KeyRetention.All() : new KeyRetention.Revisions(count);
  }
}
