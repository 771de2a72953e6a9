package dev.trivet.api.webhooks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.webhooks.ReportedProblems;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verdicts five seconds apart, with a delay of one minute. */
final class AlertFilterTest {
  private static final Finding DOWN = finding(Finding.Kind.MEMBER_DOWN, Verdict.Level.WARNING);
  private static final Finding BEHIND = finding(Finding.Kind.MEMBER_BEHIND, Verdict.Level.WARNING);
  private static final Finding NO_BACKUP =
      finding(Finding.Kind.BACKUP_MISSING, Verdict.Level.WARNING);
  private static final Finding NO_QUORUM = finding(Finding.Kind.NO_QUORUM, Verdict.Level.CRITICAL);
  private static final Finding NO_LEADER = finding(Finding.Kind.NO_LEADER, Verdict.Level.CRITICAL);

  private final List<String> messages = new ArrayList<>();
  private AlertFilter filter = new AlertFilter();
  private ReportedProblems reported = ReportedProblems.getDefaultInstance();

  @Test
  void anElectionAndARestartCauseNoMessage() {
    hold(5, NO_LEADER);
    hold(30, DOWN);
    hold(10, BEHIND);
    hold(600);

    assertThat(messages).isEmpty();
  }

  @Test
  void aLostNodeThatCatchesUpCausesOneAlertAndOneRecovery() {
    hold(600, DOWN);
    hold(90, BEHIND);
    hold(600);

    assertThat(messages).containsExactly("WORSE [MEMBER_DOWN]", "BETTER []");
  }

  @Test
  void aNodeThatIsLostJustAfterAnotherHasReturnedIsNews() {
    hold(600, about("n1", DOWN));
    hold(30, about("n1", BEHIND));
    hold(600, about("n2", DOWN));
    hold(90, about("n2", BEHIND));
    hold(600);

    assertThat(messages)
        .containsExactly(
            "WORSE [MEMBER_DOWN]", "WORSE [MEMBER_DOWN]", "BETTER [MEMBER_DOWN]", "BETTER []");
  }

  @Test
  void aNodeThatKeepsCrashingCausesOneAlert() {
    for (int i = 0; i < 100; i++) {
      hold(20, DOWN);
      hold(20);
    }

    assertThat(messages).containsExactly("WORSE [MEMBER_DOWN]");
  }

  @Test
  void aLastingWarningHidesNoOtherAndASecondLostNodeIsNews() {
    hold(600, NO_BACKUP);
    hold(600, DOWN, NO_BACKUP);
    hold(600, DOWN, DOWN, NO_BACKUP);
    hold(600, NO_BACKUP);

    assertThat(messages)
        .containsExactly(
            "WORSE [BACKUP_MISSING]",
            "WORSE [MEMBER_DOWN, BACKUP_MISSING]",
            "WORSE [MEMBER_DOWN, MEMBER_DOWN, BACKUP_MISSING]",
            "BETTER [BACKUP_MISSING]");
  }

  @Test
  void anOutageEndsNoOtherProblemAndItsEndIsAnImprovement() {
    hold(600, NO_BACKUP);
    hold(600, NO_QUORUM);
    hold(600, NO_LEADER);
    hold(600, DOWN, NO_BACKUP);

    assertThat(messages)
        .containsExactly(
            "WORSE [BACKUP_MISSING]", "WORSE [NO_QUORUM]", "BETTER [MEMBER_DOWN, BACKUP_MISSING]");
  }

  @Test
  void aNewSenderNeitherRepeatsAnAlertNorEndsItEarly() {
    hold(600, DOWN);

    filter = new AlertFilter();
    hold(30);
    hold(600, DOWN);

    assertThat(messages).containsExactly("WORSE [MEMBER_DOWN]");
  }

  @Test
  void oneVerdictAfterALongPauseCausesNoMessage() {
    assertThat(
            filter.observe(
                Verdict.newBuilder().addFindings(NO_QUORUM).build(), reported, 3_600_000, 60_000))
        .isNull();
  }

  private void hold(int seconds, Finding... findings) {
    List<Finding> all = List.of(findings);
    Verdict verdict =
        Verdict.newBuilder()
            .addAllFindings(all)
            .setHasQuorum(!all.contains(NO_QUORUM) && !all.contains(NO_LEADER))
            .build();
    for (int passed = 0; passed < seconds; passed += 5) {
      AlertFilter.Alert alert = filter.observe(verdict, reported, 5_000, 60_000);
      if (alert != null) {
        reported = alert.reported();
        messages.add(alert.change() + " " + all.stream().map(Finding::getKind).toList());
      }
    }
  }

  private static Finding about(String subject, Finding finding) {
    return finding.toBuilder().setSubject(subject).build();
  }

  private static Finding finding(Finding.Kind kind, Verdict.Level level) {
    return Finding.newBuilder().setKind(kind).setLevel(level).build();
  }
}
