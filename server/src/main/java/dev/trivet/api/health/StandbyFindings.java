package dev.trivet.api.health;

import dev.trivet.common.BackupTimes;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.standby.FollowerReport;
import dev.trivet.proto.standby.StandbyStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The verdict's findings about a standby. They replace those about backups. */
final class StandbyFindings {
  /** A follower reports at least once a minute while it works. */
  private static final long SILENCE_MILLIS = Duration.ofMinutes(10).toMillis();

  private StandbyFindings() {}

  static boolean isStandby(ClusterStatusResponse status) {
    return status.hasStandby() && status.getStandby().getPhase() != StandbyStatus.Phase.PROMOTED;
  }

  static List<Finding> of(StandbyStatus standby, long nowMillis) {
    List<Finding> findings = new ArrayList<>();
    FollowerReport follower = standby.getFollower();
    long silentMillis = nowMillis - follower.getReportedMillis();
    if (follower.getIntervalMillis() > 0
        && Math.abs(silentMillis) - SILENCE_MILLIS > follower.getIntervalMillis()) {
      findings.add(
          Findings.warning(
              Kind.STANDBY_FAILED,
              silentMillis < 0
                  ? "The standby's last check of its repository is dated in the future"
                  : "The standby has not checked its repository for "
                      + Findings.age(Duration.ofMillis(silentMillis)),
              "start 'trivet standby follow' again"));
    } else if (!follower.getError().isEmpty()) {
      findings.add(
          Findings.warning(
              Kind.STANDBY_FAILED,
              "The standby's last update failed",
              "fix the error that 'trivet standby status' shows"));
    }
    long maxLag =
        follower.getMaxLagMillis() > 0
            ? follower.getMaxLagMillis()
            : BackupFindings.MAX_AGE.toMillis();
    if (standby.getBackupId().isEmpty()) {
      findings.add(
          Findings.warning(
              Kind.STANDBY_BEHIND,
              "The standby has no data yet",
              "let 'trivet standby follow' finish the first backup"));
    } else if (BackupTimes.isInFuture(standby.getTakenMillis(), nowMillis)) {
      findings.add(
          BackupFindings.futureDate(
              Kind.STANDBY_BEHIND, "The standby's data", standby.getTakenMillis() - nowMillis));
    } else if (standby.getLagMillis() > maxLag) {
      findings.add(
          Findings.warning(
              Kind.STANDBY_BEHIND,
              "The standby's data is "
                  + Findings.age(Duration.ofMillis(standby.getLagMillis()))
                  + " old",
              "check that the primary cluster makes backups, and that 'trivet standby follow' runs"));
    }
    return findings;
  }
}
