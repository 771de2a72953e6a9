package dev.trivet.cli.doctor;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import java.util.ArrayList;
import java.util.List;

/** A node's verdict on its cluster, as checks. Only a critical finding fails. */
final class VerdictChecks {
  private static final String SUBJECT = "verdict";

  private VerdictChecks() {}

  /** The summary, and then each finding that it leaves out. */
  static List<Check> of(ClusterStatusResponse status) {
    Verdict verdict = status.getVerdict();
    String summary = verdict.getSummary();
    String next = verdict.getFindingsCount() == 0 ? "" : verdict.getFindings(0).getNextStep();
    List<Check> checks = new ArrayList<>();
    checks.add(new Check(grade(verdict.getLevel()), SUBJECT, summary, next));
    for (Finding finding : verdict.getFindingsList()) {
      if (!summary.contains(finding.getText())) {
        checks.add(
            new Check(
                grade(finding.getLevel()),
                SUBJECT,
                finding.getText() + ".",
                finding.getNextStep()));
      }
    }
    return checks;
  }

  /** Of two nodes' views of one cluster, prefers one with a quorum. */
  static ClusterStatusResponse betterView(ClusterStatusResponse one, ClusterStatusResponse other) {
    return one.getVerdict().getHasQuorum() ? one : other;
  }

  private static Check.Grade grade(Verdict.Level level) {
    return switch (level) {
      case OK -> Check.Grade.OK;
      case WARNING -> Check.Grade.WARN;
      case CRITICAL, LEVEL_UNSPECIFIED, UNRECOGNIZED -> Check.Grade.FAIL;
    };
  }
}
