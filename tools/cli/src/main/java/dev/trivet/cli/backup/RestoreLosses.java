package dev.trivet.cli.backup;

import dev.trivet.backup.LostData;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.RestoreReport;
import java.util.function.Consumer;

/** Reports what a restore has not brought back. */
final class RestoreLosses {
  private RestoreLosses() {}

  /** Throws LOCAL_IO if the target could not hold some entries, which have been listed. */
  static void requireNoFailure(RestoreReport report) {
    if (report.getFailedFiles() > 0) {
      throw new CommandFailure(
          ErrorCode.LOCAL_IO.exception(
              "%d %s not restored exactly, as listed; the rest is restored"
                  .formatted(
                      report.getFailedFiles(),
                      report.getFailedFiles() == 1 ? "entry is" : "entries are")),
          "move away what is in the way, or restore them elsewhere; 'trivet backup restore --exclude' leaves them out");
    }
  }

  /** Prints the damaged files and what is lost, and throws PARTLY_RESTORED, if there are any. */
  static void requireNoDamage(RestoreReport report, Consumer<String> lines) {
    if (report.getDamageCount() == 0) {
      return;
    }
    report.getDamageList().forEach(lines);
    LostData.lines(report.getLostNamesList(), report.getLostTotal()).forEach(lines);
    throw new CommandFailure(
        ErrorCode.PARTLY_RESTORED.exception(
            "backup %s is damaged: what is listed as lost is absent or cannot be read; the rest is restored"
                .formatted(report.getBackupId())),
        "restore that from another copy of the repository, or from a backup that 'trivet backup"
            + " verify' finds intact; otherwise replace or delete it");
  }
}
