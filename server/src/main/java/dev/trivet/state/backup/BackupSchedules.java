package dev.trivet.state.backup;

import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;

/** How often backups are expected, and the last verification, as commands have reported them. */
final class BackupSchedules {
  // The limits are part of the log's format.
  private static final int MAX_BYTES = 8 << 10;
  private static final long MAX_INTERVAL_MILLIS = 367 * 24 * 3_600_000L;

  private BackupSchedules() {}

  static Outcome update(EntryContext context, RunUpdate update) {
    BackupSchedule schedule = update.getSchedule();
    if (update.getSerializedSize() > MAX_BYTES
        || Long.compareUnsigned(schedule.getIntervalMillis(), MAX_INTERVAL_MILLIS) > 0
        || Long.compareUnsigned(schedule.getVerifyIntervalMillis(), MAX_INTERVAL_MILLIS) > 0) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a schedule or verification has at most 8 KiB, and intervals of at most a year");
    }
    BackupStatus.Builder status =
        BackupRuns.results(context.rows(), update.getScheduleName()).toBuilder();
    if (!update.getScheduleName().isEmpty()
        && !status.hasSchedule()
        && schedule.getIntervalMillis() != 0
        && BackupRuns.further(context.rows()).size() >= ScheduleNames.MAX_FURTHER) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a cluster has at most " + ScheduleNames.MAX_FURTHER + " further backup schedules");
    }
    if (update.hasVerification()) {
      status.setVerification(
          update.getVerification().toBuilder().setEndedMillis(context.timeMillis()));
    } else if (schedule.getIntervalMillis() == 0) {
      status.clearSchedule().clearVerification();
    } else {
      BackupSchedule former = status.getSchedule();
      // A restart must not postpone the warning about a verification that never ends.
      boolean isSame =
          former.toBuilder().clearSinceMillis().clearReportedMillis().build().equals(schedule);
      status.setSchedule(
          schedule.toBuilder()
              .setSinceMillis(isSame ? former.getSinceMillis() : context.timeMillis())
              .setReportedMillis(context.timeMillis()));
    }
    BackupRuns.store(context, status.build());
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }
}
