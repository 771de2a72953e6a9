package dev.trivet.cli.backup;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.proto.standby.FollowerReport;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The options that say what a standby follows, and how closely. */
public final class FollowOptions implements CommandScoped {
  @Option(
      names = "--every",
      paramLabel = "DURATION",
      defaultValue = "1m",
      description = "How often to look for a new backup (default: ${DEFAULT-VALUE}).")
  private String every = "";

  @Option(
      names = "--max-lag",
      paramLabel = "DURATION",
      defaultValue = "26h",
      description = "The verdict warns if the standby's data is older (default: ${DEFAULT-VALUE}).")
  private String maxLag = "";

  @Option(
      names = "--source-cluster",
      paramLabel = "ID",
      description =
          "The cluster to follow, if the repository has backups of several: see 'trivet backup ls'.")
  private String source = "";

  public FollowerReport report(Output output) {
    return FollowerReport.newBuilder()
        .setIntervalMillis(Intervals.parse("--every", every, output).toMillis())
        .setMaxLagMillis(Intervals.parse("--max-lag", maxLag, output).toMillis())
        .build();
  }

  /** Empty if it was not given. */
  public String source() {
    return source.strip().toLowerCase(Locale.ROOT);
  }
}
