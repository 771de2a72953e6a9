package dev.trivet.cli.backup;

import dev.trivet.backup.internal.transfer.ScheduleReport;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.internal.backup.RepositoryOptions;
import dev.trivet.cli.internal.backup.TerminalProgress;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.PlainMessages;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupVerification;
import java.time.Duration;
import java.util.List;

/**
 * What {@code backup create --every} does around each backup: it reports its schedule, and verifies
 * the repository when that is due.
 */
final class ScheduledChecks {
  private static final long RETRY_MILLIS = Duration.ofDays(1).toMillis();

  private final BackupSchedule schedule;
  private final Connection connection;
  private final Output output;

  /** The cluster's copy outlasts a restart, and this one serves a cluster that keeps none. */
  private BackupVerification last = BackupVerification.getDefaultInstance();

  ScheduledChecks(BackupSchedule schedule, Connection connection, Output output) {
    this.schedule = schedule;
    this.connection = connection;
    this.output = output;
  }

  void announce(Storage storage) {
    try (TrivetClient client = connection.connect()) {
      ScheduleReport report = new ScheduleReport(client);
      if (report.isSupported()) {
        report.expect(schedule.toBuilder().setLocation(storage.location()).build());
      }
      BackupVerification stored = report.lastVerification(storage);
      last = stored.getEndedMillis() > last.getEndedMillis() ? stored : last;
    }
  }

  /** A prune could then remove the last intact backup. */
  boolean hasFailedVerification() {
    return schedule.getVerifyIntervalMillis() > 0 && !last.getError().isEmpty();
  }

  void maybeVerify(Storage storage, RepositoryOptions repo) {
    long interval = schedule.getVerifyIntervalMillis();
    long pause = last.getError().isEmpty() ? interval : Math.min(interval, RETRY_MILLIS);
    if (interval == 0 || System.currentTimeMillis() - last.getEndedMillis() < pause) {
      return;
    }
    String error;
    try (TerminalProgress progress = new TerminalProgress(output)) {
      error =
          ScheduleReport.errorOf(
              new Verifier(Repository.open(storage, repo.options(progress)), Verifier.Mode.FULL)
                  .verify(List.of()));
    } catch (TrivetException e) {
      error = PlainMessages.describe(e);
    }
    output.hint(
        error.isEmpty() ? "verified: all backups are intact" : "verification FAILED: " + error);
    record(storage, error);
  }

  /** Records the result of a check of the repository; the error is empty if it passed. */
  void record(Storage storage, String error) {
    try (TrivetClient client = connection.connect()) {
      new ScheduleReport(client).verified(storage, error);
    }
    last =
        BackupVerification.newBuilder()
            .setEndedMillis(System.currentTimeMillis())
            .setError(error)
            .build();
  }
}
