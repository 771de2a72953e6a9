package dev.trivet.cli.coordination;

import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import picocli.CommandLine.Option;

/** How long to wait for a lock or leadership, and how long it outlives its holder. */
final class QueueOptions implements CommandScoped {
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  @Option(
      names = "--ttl",
      paramLabel = "SECONDS",
      converter = Seconds.Whole.class,
      defaultValue = "10",
      description =
          "Lease TTL: how long a disconnected holder keeps it (default: ${DEFAULT-VALUE}).")
  private long ttlSeconds;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      converter = Seconds.Whole.class,
      defaultValue = "0",
      description = "Maximum time to wait; 0 means no limit.")
  private long waitSeconds;

  Duration ttl() {
    if (ttlSeconds < 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--ttl is " + ttlSeconds + " s; it must be at least 1");
    }
    return Duration.ofSeconds(ttlSeconds);
  }

  Duration waiting() {
    if (waitSeconds < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--wait is " + waitSeconds + " s; it must be at least 0");
    }
    return waitSeconds == 0 ? FOR_EVER : Duration.ofSeconds(waitSeconds);
  }
}
