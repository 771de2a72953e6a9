package dev.trivet.cli.backup;

import dev.trivet.backup.standby.StandbyClient;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.BackupTimes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.standby.FollowerReport;
import dev.trivet.proto.standby.Promotion;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code trivet standby}. */
@Command(
    name = "standby",
    description = "Keep a second cluster ready from the backups, and promote it.",
    subcommands = StandbyFollowCommand.class)
public final class StandbyCommand {
  @Command(
      name = "status",
      description = "Show which backup the standby holds, and its lag.",
      footer = {
        "The lag is the age of that backup. -o value prints it in seconds.",
        "Example: trivet standby status"
      })
  void status(@Mixin Connection connection, @Mixin Output output) {
    StandbyStatus status = require(connection.client());
    boolean hasLag = status.getPhase() != Phase.PROMOTED && !status.getBackupId().isEmpty();
    output.show(
        () -> status,
        () -> hasLag ? List.of(Long.toString(status.getLagMillis() / 1000)) : List.of(),
        () -> describe(status).forEach(output::line));
  }

  @Command(
      name = "promote",
      description =
          "Make the standby an ordinary cluster that accepts writes. This cannot be undone.",
      footer = {
        "It copies no data and needs no repository. It does not stop the primary cluster.",
        "-o value prints the ID of the backup that the cluster holds.",
        "Example: trivet standby promote"
      })
  void promote(
      @Mixin Connection connection,
      @Mixin Output output,
      @Option(
              names = "--allow-empty",
              description = "Promote it even if it has not finished its first backup.")
          boolean allowEmpty,
      @Mixin RevisionBump bump) {
    Promotion promotion =
        Promotion.newBuilder().setAllowEmpty(allowEmpty).setRevisionBump(bump.count()).build();
    TrivetClient client = connection.client();
    Phase phase = require(client).getPhase();
    if (phase == Phase.COMPARING || phase == Phase.MERGING) {
      output.hint("waiting until the standby has applied the backup that it has received");
    }
    StandbyStatus status = new StandbyClient(client).promote(promotion);
    output.show(
        () -> status,
        () -> List.of(status.getBackupId()),
        () -> describe(status).forEach(output::line));
  }

  private static StandbyStatus require(TrivetClient client) {
    ClusterStatusResponse status = client.cluster().status();
    if (!status.hasStandby()) {
      throw new CommandFailure(
          ErrorCode.STANDBY_REFUSED.exception("this cluster is not a standby"),
          "check --endpoints; 'trivet standby follow' makes an empty cluster a standby");
    }
    return status.getStandby();
  }

  /** Lines for people. */
  public static List<String> describe(StandbyStatus status) {
    List<String> lines = new ArrayList<>();
    String held = status.getBackupId().isEmpty() ? "no backup" : "backup " + status.getBackupId();
    String pending = status.getPendingBackupId();
    if (status.getPhase() == Phase.PROMOTED) {
      lines.add(
          "promoted at %s, with %s of cluster %s"
              .formatted(
                  Output.time(status.getPromotedMillis()), held, status.getSourceClusterId()));
      if (!pending.isEmpty()) {
        lines.add(
            "the newer backup " + pending + " had not arrived completely, and was not applied");
      }
      return lines;
    }
    lines.add("read-only standby of cluster " + status.getSourceClusterId() + ", holding " + held);
    if (BackupTimes.isInFuture(status.getTakenMillis(), System.currentTimeMillis())) {
      lines.add("lag: not known, because that backup is dated in the future");
    } else if (!status.getBackupId().isEmpty()) {
      Duration lag = Duration.ofMillis(status.getLagMillis());
      lines.add(
          "lag: %dh %dm %ds (applied at %s)"
              .formatted(
                  lag.toHours(),
                  lag.toMinutesPart(),
                  lag.toSecondsPart(),
                  Output.time(status.getAppliedMillis())));
    }
    if (!pending.isEmpty()) {
      lines.add("unfinished update: backup " + pending);
    }
    FollowerReport follower = status.getFollower();
    if (status.hasFollower()) {
      lines.add(
          "repository: "
              + follower.getLocation()
              + ", last checked at "
              + Output.time(follower.getReportedMillis()));
    }
    if (!follower.getError().isEmpty()) {
      lines.add("last update FAILED: " + follower.getError());
    }
    return lines;
  }
}
