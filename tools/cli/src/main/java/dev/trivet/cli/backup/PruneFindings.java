package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Retention;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.PruneReport;

/** Reports the damaged and incomplete backups that a prune has met. */
final class PruneFindings {
  private PruneFindings() {}

  static void print(PruneReport report, Output output) {
    report
        .getDamagedIdsList()
        .forEach(id ->
            output.hint("warning: backup " + id + " is damaged: a file is missing or cut short"));
    report
        .getIncompleteIdsList()
        .forEach(id -> output.hint("warning: backup " + id + " is incomplete"));
    report
        .getSparedIdsList()
        .forEach(id ->
            output.hint("backup " + id + " stays, because another one is damaged or incomplete"));
  }

  /**
   * Fails if a remaining backup is damaged, or if an incomplete one kept the rules from being
   * applied.
   */
  static void requireNone(PruneReport report, Retention retention) {
    if (report.getDamagedIdsCount() > 0) {
      throw new CommandFailure(
          ErrorCode.REPOSITORY_DAMAGED.exception(
              "%d of the %d remaining backups are damaged, so only backups that were named are removed, and no space is freed"
                  .formatted(report.getDamagedIdsCount(), report.getKeptIdsCount())),
          "put the missing files back, or run 'trivet backup verify' and make a new backup;"
              + " 'trivet backup prune ID' removes one that stays damaged");
    }
    if (!retention.keepsAll() && report.getSparedIdsCount() > 0) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              "%d more backups remain than the rules keep, because later ones are incomplete"
                  .formatted(report.getSparedIdsCount())),
          "make a complete backup; 'trivet backup prune ID' removes an incomplete one");
    }
  }
}
