package dev.trivet.cli.backup;

import dev.trivet.backup.LostData;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.output.Errors;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;

/** One schedule of {@code backup create --every}, and when its next backup is due. */
final class ScheduledBackup {
  private static final Duration RETRY_DELAY = Duration.ofMinutes(5);

  private final String name;
  private final BackupJob job;
  private final Duration interval;
  private final ScheduledChecks checks;
  private long dueNanos = System.nanoTime();

  ScheduledBackup(String name, BackupSchedule schedule, BackupJob job) {
    this.name = name;
    this.job = job;
    this.interval = Duration.ofMillis(schedule.getIntervalMillis());
    this.checks = new ScheduledChecks(name, schedule, job.connection(), job.output());
  }

  /** Negative if it is overdue. */
  Duration dueIn(long nowNanos) {
    return Duration.ofNanos(dueNanos - nowNanos);
  }

  /** Lets the verdict watch this schedule while it waits for its turn. */
  void announce() {
    try (Storage storage = job.storage()) {
      checks.announce(storage);
    } catch (TrivetException e) {
      note(e);
    }
  }

  /**
   * Backs up, verifies if that is due, and prunes.
   *
   * @param isAlone whether unusable options and bugs may end the process, and no other schedule
   */
  void run(boolean isAlone) {
    long began = System.nanoTime();
    try (Storage storage = job.storage()) {
      checks.announce(storage);
      BackupSummary backup = job.backUp(storage);
      if (backup.getLostExtents() > 0) {
        job.output().hint(LostData.describe(backup));
      }
      checks.maybeVerify(storage, job.repo());
      if (checks.hasFailedVerification()) {
        job.output().hint("no backup is pruned until a verification passes");
      } else {
        reportDamage(job.prune(storage), storage, checks);
      }
      dueNanos = began + interval.toNanos();
    } catch (RuntimeException e) {
      if (isAlone
          && !(e instanceof TrivetException known && known.code() != ErrorCode.INVALID_ARGUMENT)) {
        throw e;
      }
      note(e);
      dueNanos = System.nanoTime() + Collections.min(List.of(interval, RETRY_DELAY)).toNanos();
    }
  }

  private void note(RuntimeException failure) {
    job.output()
        .hint(
            Instant.now().truncatedTo(ChronoUnit.SECONDS)
                + (ScheduleNames.isFurther(name) ? " schedule " + name : "")
                + " failed: "
                + Errors.errorOf(failure).getMessage());
  }

  /** A service has no exit code, so the cluster's verdict shows the damage. */
  private static void reportDamage(PruneReport pruned, Storage storage, ScheduledChecks checks) {
    if (pruned.getDamagedIdsCount() > 0) {
      checks.record(storage, "backup " + pruned.getDamagedIds(0) + " is damaged");
    }
  }
}
