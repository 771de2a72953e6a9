package dev.trivet.backup.transfer;

import dev.trivet.backup.storage.Storage;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.ScheduleNames;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupStatus;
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

  /** The status of the further schedule that has this repository, or else of the default one. */
  public static BackupStatus scheduleOf(ClusterStatusResponse status, Storage storage) {
    return status.getBackup().getFurtherList().stream()
        .filter(each -> each.getSchedule().getLocation().equals(storage.location()))
        .filter(each -> each.getSchedule().getEndpoint().equals(storage.server()))
        .findFirst()
        .orElse(status.getBackup());
  }

  /** The last verification if it was of this repository, and otherwise an empty message. */
  public BackupVerification lastVerification(Storage storage) {
    BackupVerification last = scheduleOf(status, storage).getVerification();
    return last.getLocation().equals(storage.location())
        ? last
        : BackupVerification.getDefaultInstance();
  }

  /** How long before the schedule's last report this was. Both are times of the log. */
  public Duration ageOf(BackupVerification verification, Storage storage) {
    long reportedMillis = scheduleOf(status, storage).getSchedule().getReportedMillis();
    return Duration.ofMillis(Math.max(0, reportedMillis - verification.getEndedMillis()));
  }

  /** Sets a schedule, or removes it if that has no interval. */
  public void expect(String name, BackupSchedule schedule) {
    calls.updateRun(
        RunUpdate.newBuilder()
            .setScheduleName(name.equals(ScheduleNames.DEFAULT) ? "" : name)
            .setSchedule(schedule)
            .build());
  }

  /** Whether the cluster knows of a backup in this repository. */
  public boolean hasBackupsIn(Storage storage) {
    return calls.history().stream()
        .anyMatch(each ->
            each.getLocation().equals(storage.location())
                && each.getEndpoint().equals(storage.server()));
  }

  /**
   * Reports a verification of a repository that holds backups of this cluster. A success does not
   * hide the failure of another repository.
   *
   * @param error empty if all backups are intact
   */
  public void verified(Storage storage, String error) {
    if (!hasBackupsIn(storage)) {
      return;
    }
    BackupStatus schedule = scheduleOf(status, storage);
    BackupVerification last = schedule.getVerification();
    if (error.isEmpty()
        && !last.getError().isEmpty()
        && !last.getLocation().equals(storage.location())) {
      return;
    }
    calls.updateRun(
        RunUpdate.newBuilder()
            .setScheduleName(schedule.getScheduleName())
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
