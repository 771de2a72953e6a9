package dev.trivet.backup.transfer;

import dev.trivet.backup.storage.Storage;
import dev.trivet.client.TrivetClient;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupVerification;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.backup.VerifyReport;
import java.time.Duration;
import java.util.List;

/** Tells a cluster how often to expect backups, and how their verification ended. */
public final class ScheduleReport {

  private final BackupCalls calls;
  private final ClusterStatusResponse status;

  /** Reads the cluster's status once. */
  public ScheduleReport(TrivetClient client) {
    this.calls = new BackupCalls(client);
    this.status = client.cluster().requireSupported();
  }

  /** The last verification if it was of this repository, and otherwise an empty message. */
  public BackupVerification lastVerification(Storage storage) {
    BackupVerification last = status.getBackup().getVerification();
    return last.getLocation().equals(storage.location())
        ? last
        : BackupVerification.getDefaultInstance();
  }

  /** How long before the schedule's last report this was. Both are times of the log. */
  public Duration ageOf(BackupVerification verification) {
    long reportedMillis = status.getBackup().getSchedule().getReportedMillis();
    return Duration.ofMillis(Math.max(0, reportedMillis - verification.getEndedMillis()));
  }

  public void expect(BackupSchedule schedule) {
    calls.updateRun(RunUpdate.newBuilder().setSchedule(schedule).build());
  }

  /**
   * Reports a verification of a repository that holds backups of this cluster. A success does not
   * hide the failure of another repository.
   *
   * @param error empty if all backups are intact
   */
  public void verified(Storage storage, String error) {
    List<BackupRecord> history = calls.history();
    if (history.stream()
        .noneMatch(each ->
            each.getLocation().equals(storage.location())
                && each.getEndpoint().equals(storage.server()))) {
      return;
    }
    BackupVerification last = status.getBackup().getVerification();
    if (error.isEmpty()
        && !last.getError().isEmpty()
        && !last.getLocation().equals(storage.location())) {
      return;
    }
    calls.updateRun(
        RunUpdate.newBuilder()
            .setVerification(
                BackupVerification.newBuilder()
                    .setLocation(storage.location())
                    .setError(FileErrors.shortLine(error)))
            .build());
  }

  /** Empty if the report has backups, and all are intact. */
  public static String errorOf(VerifyReport report) {
    List<VerifyReport.Backup> damaged =
        report.getBackupsList().stream().filter(backup -> backup.getProblemsCount() > 0).toList();
    if (damaged.isEmpty()) {
      return report.getBackupsCount() == 0 ? "the repository has no backup" : "";
    }
    return "%d of %d backups are damaged; %s: %s"
        .formatted(
            damaged.size(),
            report.getBackupsCount(),
            damaged.getLast().getId(),
            damaged.getLast().getProblems(0));
  }
}
