package dev.trivet.cli.backup;

import dev.trivet.backup.LostData;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.RestoreReport;
import java.util.function.Consumer;

/** Reports what damage in a repository has cost a restore. */
final class RestoreLosses {
  private RestoreLosses() {}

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
