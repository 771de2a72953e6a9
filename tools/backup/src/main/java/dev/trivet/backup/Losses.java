package dev.trivet.backup;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.RestoreReport;
import java.util.List;

/** Counts what a restore could not bring back, and keeps the first names. Not thread-safe. */
final class Losses {
  private final RestoreReport.Builder report;

  Losses(RestoreReport.Builder report) {
    this.report = report;
  }

  void add(String name) {
    addAll(List.of(name), 1);
  }

  void addAll(List<String> names, long total) {
    int room = LostData.MAX_NAMES - report.getLostNamesCount();
    report.addAllLostNames(names.stream().limit(room).toList());
    report.setLostTotal(report.getLostTotal() + total);
  }

  /** Notes the damaged files that are to blame, if anything is lost. */
  void blame(Salvage salvage) {
    if (report.getLostTotal() > 0) {
      report.addAllDamage(salvage.problems());
    }
  }

  /** Throws REPOSITORY_DAMAGED if damage has left nothing of what was asked for. */
  static RestoreReport requireAnything(RestoreReport report) {
    long restored = report.getSectionsCount() + report.getRestoredFiles() + report.getKeptFiles();
    if (restored == 0 && report.getDamageCount() > 0) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "%s; nothing was restored, and it has cost %s%s"
              .formatted(
                  report.getDamage(0),
                  report.getLostNames(0),
                  report.getLostTotal() > 1
                      ? " and " + (report.getLostTotal() - 1) + " more"
                      : ""));
    }
    return report;
  }
}
