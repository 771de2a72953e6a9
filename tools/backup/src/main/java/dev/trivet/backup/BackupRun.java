package dev.trivet.backup;

import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.BackupResult;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RunUpdate;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * A backup as the cluster sees it: while the run lasts, nodes keep the extents of deleted data, and
 * its result appears in the cluster's status.
 */
final class BackupRun {
  private static final Duration RENEWAL = Duration.ofSeconds(30);

  private final BackupCalls calls;
  private final String scheduleName;
  private final Progress progress;
  private final long id = new SecureRandom().nextLong() | 1;
  private boolean isEnded;

  private BackupRun(BackupCalls calls, String scheduleName, Progress progress) {
    this.scheduleName = scheduleName;
    this.calls = calls;
    this.progress = progress;
  }

  /**
   * Does the work within a run, and reports its result. An incomplete backup has both an ID and an
   * error.
   */
  static BackupSummary around(
      BackupCalls calls, String scheduleName, Progress progress, Supplier<BackupSummary> work) {
    BackupRun run = new BackupRun(calls, scheduleName, progress);
    run.update(RunUpdate.Step.RENEW, BackupResult.getDefaultInstance());
    ScheduledExecutorService renewals = Workers.every(RENEWAL, "backup-run", run::renew);
    try {
      BackupSummary backup = work.get();
      run.end(
          BackupResult.newBuilder()
              .setBackupId(backup.getId())
              .setError(backup.getLostExtents() == 0 ? "" : LostData.describe(backup))
              .setSizeBytes(backup.getSizeBytes())
              .setSentBytes(backup.getSentBytes()));
      return backup;
    } catch (RuntimeException e) {

      run.end(BackupResult.newBuilder().setError(FileErrors.shortLine(FileErrors.messageOf(e))));
      throw e;
    } finally {
      renewals.shutdown();
    }
  }

  private synchronized void renew() {
    try {
      if (!isEnded) {
        update(RunUpdate.Step.RENEW, BackupResult.getDefaultInstance());
      }
    } catch (TrivetException e) {
      progress.note(
          "failed to report to the cluster that the backup is still running: " + e.getMessage());
    }
  }

  private synchronized void end(BackupResult.Builder result) {
    isEnded = true;
    try {
      update(RunUpdate.Step.END, result.build());
    } catch (TrivetException e) {
      progress.note("the backup's result was not recorded in the cluster: " + e.getMessage());
    }
  }

  private void update(RunUpdate.Step step, BackupResult result) {
    calls.updateRun(
        RunUpdate.newBuilder()
            .setStep(step)
            .setRun(id)
            .setScheduleName(scheduleName)
            .setResult(result)
            .build());
  }
}
