package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.backup.storage.Storage;
import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupVerification;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What {@code backup create --every} does around each backup: it reports its schedule, and verifies
 * the repository when that is due.
 */
final class ScheduledChecks {
  private static final Duration RETRY = Duration.ofDays(1);

  private final String name;
  private final BackupSchedule schedule;
  private final Connection connection;
  private final Output output;

  /** The cluster's copy outlasts a restart, and this one serves a cluster that keeps none. */
  private @Nullable Check last;

  /** A verification, and its end on this process's monotonic clock. */
  private record Check(String error, long endedNanos) {}

  ScheduledChecks(String name, BackupSchedule schedule, Connection connection, Output output) {
    this.name = name;
    this.schedule = schedule;
    this.connection = connection;
    this.output = output;
  }

  void announce(Storage storage) {
    try (TrivetClient client = connection.connect()) {
      BackupSchedule.Builder located = schedule.toBuilder().setLocation(storage.location());
      if (ScheduleNames.isFurther(name)) {
        located.setEndpoint(storage.server());
      }
      new ScheduleReport(client).expect(name, located.build());
      ScheduleReport announced = new ScheduleReport(client);
      BackupVerification stored = announced.lastVerification(storage);
      remember(stored, announced.ageOf(stored, storage));
    }
  }

  /**
   * Learns of the last verification without announcing a schedule.
   *
   * @param nowMillis in log time
   */
  void recall(Storage storage, long nowMillis) {
    if (schedule.getVerifyIntervalMillis() > 0) {
      try (TrivetClient client = connection.connect()) {
        BackupVerification stored = new ScheduleReport(client).lastVerification(storage);
        remember(stored, Duration.ofMillis(nowMillis - stored.getEndedMillis()));
      }
    }
  }

  private void remember(BackupVerification stored, Duration age) {
    if (stored.getEndedMillis() != 0) {
      Check known = new Check(stored.getError(), System.nanoTime() - age.toNanos());
      last = last == null || known.endedNanos() - last.endedNanos() > 0 ? known : last;
    }
  }

  /** A prune could then remove the last intact backup. */
  boolean hasFailedVerification() {
    return schedule.getVerifyIntervalMillis() > 0 && last != null && !last.error().isEmpty();
  }

  void maybeVerify(Storage storage, RepositoryOptions repo) {
    Duration interval = Duration.ofMillis(schedule.getVerifyIntervalMillis());
    Duration pause = hasFailedVerification() ? Collections.min(List.of(interval, RETRY)) : interval;
    if (interval.isZero()
        || (last != null && System.nanoTime() - last.endedNanos() < pause.toNanos())) {
      return;
    }
    String error;
    try (ProgressBar progress = new ProgressBar(output)) {
      error =
          ScheduleReport.errorOf(
              new Verifier(Repository.open(storage, repo.options(progress)), Verifier.Mode.FULL)
                  .verify(List.of()));
    } catch (TrivetException e) {
      error = FileErrors.messageOf(e);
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
    last = new Check(error, System.nanoTime());
  }
}
