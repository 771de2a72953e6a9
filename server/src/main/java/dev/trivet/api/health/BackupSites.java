package dev.trivet.api.health;

import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.console.Finding;
import dev.trivet.state.backup.BackupHistory;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.store.Rows;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The verdict's finding about backups that would be lost together with the cluster's servers. */
final class BackupSites {
  /** A weekly backup to another place is enough beside more frequent local ones. */
  private static final Duration MAX_LAG = Duration.ofDays(8);

  private BackupSites() {}

  static Optional<Finding> finding(Rows rows) {
    // The history can have megabytes, and the last backup usually settles the question.
    BackupRecord last =
        BackupHistory.find(rows, BackupRuns.status(rows).getLastSuccess().getBackupId());
    return last == null || isElsewhere(last) ? Optional.empty() : finding(BackupHistory.all(rows));
  }

  /**
   * @param history newest first
   */
  static Optional<Finding> finding(List<BackupRecord> history) {
    List<BackupRecord> complete = history.stream().filter(b -> !b.getIsIncomplete()).toList();
    if (complete.isEmpty()) {
      return Optional.empty();
    }
    BackupRecord newest = complete.getFirst();
    Optional<Duration> lag =
        complete.stream()
            .filter(BackupSites::isElsewhere)
            .findFirst()
            .map(
                other -> Duration.ofMillis(newest.getRecordedMillis() - other.getRecordedMillis()));
    if (lag.isPresent() && lag.get().compareTo(MAX_LAG) <= 0) {
      return Optional.empty();
    }
    return Optional.of(
        Findings.warning(
            Finding.Kind.BACKUP_LOCAL,
            lag.map(time -> "The backups of the last " + Findings.age(time)).orElse("The backups")
                + (newest.getSite() == BackupRecord.Site.OWN_SERVERS ? " are" : " may be")
                + " only on the cluster's own servers",
            "back up to S3, SFTP or another machine; if you copy the repository elsewhere yourself, add --offsite to 'trivet backup create'"));
  }

  /** Of a backup whose site is not known, only a directory is suspect. */
  private static boolean isElsewhere(BackupRecord backup) {
    return switch (backup.getSite()) {
      case ELSEWHERE -> true;
      case OWN_SERVERS -> false;
      case SITE_UNSPECIFIED, UNRECOGNIZED -> !backup.getLocation().startsWith("/");
    };
  }
}
