package dev.trivet.cli.backup;

import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupSchedule;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "expect",
    description = "Tell the verdict how often your own scheduler makes backups.",
    footer = {
      "'backup create --every' and 'swarm backup' do this by themselves.",
      "Example: trivet backup expect --every 1h --verify-every 7d"
    })
final class BackupExpectCommand extends ClientAction {

  @Option(names = "--every", paramLabel = "DURATION", description = "The interval of the backups.")
  private @Nullable String every;

  @Option(
      names = "--verify-every",
      paramLabel = "DURATION",
      description = "The interval of 'backup verify' (default: as before, or never).")
  private @Nullable String verifyEvery;

  @Option(
      names = "--reset",
      description = "Expect a daily backup again, and forget the last verification.")
  private boolean resets;

  @Override
  protected void run() {
    if (resets == (every != null || verifyEvery != null)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give either --every or --reset");
    }
    BackupSchedule schedule = resets ? BackupSchedule.getDefaultInstance() : changed();
    new ScheduleReport(client()).expect(ScheduleNames.DEFAULT, schedule);
    output.show(
        () -> schedule,
        List::of,
        () ->
            output.line(
                "the verdict expects a backup every "
                    + (resets ? "day" : Intervals.format(schedule.getIntervalMillis()))));
  }

  private BackupSchedule changed() {
    BackupSchedule given =
        Intervals.schedule(
            Objects.requireNonNullElse(every, "1d"),
            Objects.requireNonNullElse(verifyEvery, "0"),
            output);
    BackupSchedule former = client().cluster().status().getBackup().getSchedule();
    return former.toBuilder()
        .clearSinceMillis()
        .clearReportedMillis()
        .setIntervalMillis(
            (every == null && former.getIntervalMillis() != 0 ? former : given).getIntervalMillis())
        .setVerifyIntervalMillis((verifyEvery == null ? former : given).getVerifyIntervalMillis())
        .build();
  }
}
