package dev.trivet.cli.backup;

import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupSchedule;
import java.util.List;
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
      description = "The interval of 'backup verify' (default: never).")
  private String verifyEvery = "0";

  @Option(
      names = "--reset",
      description = "Expect a daily backup again, and forget the last verification.")
  private boolean resets;

  @Override
  protected void run() {
    if (resets == (every != null)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give either --every or --reset");
    }
    BackupSchedule schedule =
        every == null
            ? BackupSchedule.getDefaultInstance()
            : Intervals.schedule(every, verifyEvery, output);
    new ScheduleReport(client()).expect(schedule);
    output.show(
        () -> schedule,
        List::of,
        () ->
            output.line(
                "the verdict expects a backup every " + (every == null ? "day" : every.strip())));
  }
}
