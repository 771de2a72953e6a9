package dev.trivet.backup;

import dev.trivet.backup.repository.Progress;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.PrintedNames;
import dev.trivet.tree.TreeEntry;
import java.util.HashSet;
import java.util.Set;

/** Prints and counts the entries of a restore that fail, and prints each kind of warning once. */
final class RestoreNotes implements CopyListener {
  private final Progress progress;
  private final RestoreReport.Builder report;
  private final Set<String> warned = new HashSet<>();

  RestoreNotes(Progress progress, RestoreReport.Builder report) {
    this.progress = progress;
    this.report = report;
  }

  @Override
  public void failed(String path, String reason) {
    report.setFailedFiles(report.getFailedFiles() + 1);
    progress.note("failed " + TreeEntry.printed(path) + ": " + PrintedNames.printable(reason));
  }

  @Override
  public void failedLate(String path, String reason) {
    report.setRestoredFiles(report.getRestoredFiles() - 1);
    failed(path, reason);
  }

  @Override
  public void leftOut(TreeEntry entry) {
    warn("devices, FIFOs and sockets are restored only into a volume", entry.path());
  }

  @Override
  public void warn(String warning, String path) {
    if (warned.add(warning)) {
      progress.note("warning: " + warning + "; first at " + TreeEntry.printed(path));
    }
  }
}
