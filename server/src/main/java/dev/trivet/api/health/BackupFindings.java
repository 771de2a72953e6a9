package dev.trivet.api.health;

import static dev.trivet.api.health.Findings.age;
import static dev.trivet.api.health.Findings.warning;

import dev.trivet.common.BackupTimes;
import dev.trivet.common.ScheduleNames;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupResult;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.state.backup.BackupHistory;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Rows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The verdict's findings about backups that have failed, are overdue or lack the stacks. It never
 * subtracts the log's time from a wall clock's: see {@link BackupTimes}.
 */
final class BackupFindings {
  /** A daily backup may take two hours. The alert {@code TrivetBackupTooOld} has the same limit. */
  static final Duration MAX_AGE = Duration.ofHours(26);

  private static final String BACK_UP = "run 'trivet backup create' at least once a day";

  private BackupFindings() {}

  static List<Finding> of(BackupStatus backups, long nowMillis) {
    return ofEach(backups, schedule -> ofSchedule(schedule, nowMillis));
  }

  /** The findings that follow from the record of each schedule's last successful backup. */
  static List<Finding> ofRecords(Rows rows) {
    return ofEach(
        BackupRuns.status(rows),
        schedule -> {
          BackupRecord last = BackupHistory.find(rows, schedule.getLastSuccess().getBackupId());
          return last == null
              ? List.of()
              : Stream.concat(ofStacks(last).stream(), ofEncryption(rows, last).stream()).toList();
        });
  }

  private static List<Finding> ofEach(
      BackupStatus backups, Function<BackupStatus, List<Finding>> check) {
    return ScheduleNames.allIn(backups).stream()
        .flatMap(schedule ->
            check.apply(schedule).stream()
                .map(
                    finding -> backups.getFurtherCount() == 0 ? finding : named(finding, schedule)))
        .toList();
  }

  private static Finding named(Finding finding, BackupStatus schedule) {
    String subject = "schedule " + ScheduleNames.of(schedule);
    String location = schedule.getSchedule().getLocation();
    return finding.toBuilder()
        .setText(
            finding.getText() + " (" + subject + (location.isEmpty() ? "" : ", " + location) + ")")
        .setSubject(subject)
        .build();
  }

  private static List<Finding> ofSchedule(BackupStatus backups, long nowMillis) {
    List<Finding> findings = new ArrayList<>();
    BackupResult last = backups.getLast();
    if (!last.getError().isEmpty()) {
      findings.add(
          last.getBackupId().isEmpty()
              ? warning(
                  Kind.BACKUP_FAILED,
                  "The last backup failed",
                  "fix the error that 'trivet cluster status' shows, and back up again")
              : warning(
                  Kind.BACKUP_INCOMPLETE,
                  "The last backup is incomplete",
                  "restore or delete the files and blobs that it could not read, and back up again"));
    }
    String nextStep =
        backups.hasSchedule()
            ? "check that the scheduled backup runs; if its interval has changed, run 'trivet backup expect'"
            : BACK_UP;
    long takenMillis = BackupTimes.takenMillis(backups.getLastSuccess());
    Duration age = Duration.ofMillis(nowMillis - takenMillis);
    if (!backups.hasLastSuccess()) {
      String what = findings.isEmpty() ? "backup" : "complete backup";
      findings.add(warning(Kind.BACKUP_MISSING, "The cluster has no " + what, nextStep));
    } else if (BackupTimes.isInFuture(takenMillis, nowMillis)) {
      findings.add(futureDate(Kind.BACKUP_OLD, "The last complete backup", -age.toMillis()));
    } else if (age.compareTo(maxAge(backups)) > 0) {
      String old = age(age) + " old";
      findings.add(warning(Kind.BACKUP_OLD, "The last complete backup is " + old, nextStep));
    }
    // The last backup has a time on both clocks. Without one, the schedule's report is the latest.
    long logMillis =
        backups.hasLastSuccess()
            ? backups.getLastSuccess().getBeganMillis() + Math.max(0, age.toMillis())
            : backups.getSchedule().getReportedMillis();
    ofVerification(backups, logMillis).ifPresent(findings::add);
    return findings;
  }

  /** The interval, and time for the next backup to finish. */
  private static Duration maxAge(BackupStatus backups) {
    long interval = backups.getSchedule().getIntervalMillis();
    return interval == 0
        ? MAX_AGE
        : Duration.ofMillis(
            interval
                + Math.clamp(
                    interval, Duration.ofMinutes(10).toMillis(), Duration.ofHours(2).toMillis()));
  }

  private static Optional<Finding> ofVerification(BackupStatus backups, long logMillis) {
    if (!backups.getVerification().getError().isEmpty()) {
      return Optional.of(
          warning(
              Kind.BACKUP_VERIFICATION_FAILED,
              "The last verification of the backups failed",
              "run 'trivet backup verify', and follow its advice until it passes"));
    }
    BackupSchedule schedule = backups.getSchedule();
    Duration age =
        Duration.ofMillis(
            logMillis
                - (backups.hasVerification()
                    ? backups.getVerification().getEndedMillis()
                    : schedule.getSinceMillis()));
    // A verification follows a backup, and may take long.
    Duration limit =
        Duration.ofDays(1)
            .plusMillis(schedule.getVerifyIntervalMillis() + schedule.getIntervalMillis());
    return schedule.getVerifyIntervalMillis() == 0 || age.compareTo(limit) <= 0
        ? Optional.empty()
        : Optional.of(
            warning(
                Kind.BACKUP_UNVERIFIED,
                "The backups have not been verified for " + age(age),
                "read the log of the scheduled backup, or run 'trivet backup verify'"));
  }

  static Finding futureDate(Kind kind, String subject, long aheadMillis) {
    return warning(
        kind,
        "%s is dated %s ahead, so its age is not known"
            .formatted(subject, age(Duration.ofMillis(aheadMillis))),
        "check the servers' clocks, and make a new backup");
  }

  private static Optional<Finding> ofStacks(BackupRecord last) {
    return !last.getLacksStacks()
        ? Optional.empty()
        : Optional.of(
            warning(
                Kind.BACKUP_LACKS_STACKS,
                "The last backup lacks the swarm's stacks",
                last.getIsEncrypted()
                    ? "fix the problem that the backup's output or 'docker service logs trivet-backups' names, and back up again"
                    : "back up to a repository with a key (--repo-key-file), or add --stacks-from none"));
  }

  /** Below level 10 the cluster cannot record that the user wants no encryption. */
  private static Optional<Finding> ofEncryption(Rows rows, BackupRecord last) {
    return last.getIsEncrypted()
            || last.getIsPlainByChoice()
            || FeatureLevel.in(rows) < FeatureLevel.VERSION_0_7
        ? Optional.empty()
        : Optional.of(
            warning(
                Kind.BACKUP_UNENCRYPTED,
                "The last backup is not encrypted",
                "back up to a new repository, which gets a key; if this one is to stay, add --no-encryption to the command"));
  }
}
