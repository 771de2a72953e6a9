package dev.trivet.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.console.Verdict.Level;
import org.junit.jupiter.api.Test;

final class VerdictChecksTest {
  private static final ClusterStatusResponse OLD_NODE =
      ClusterStatusResponse.newBuilder().setAnsweringMember("n1").build();

  @Test
  void aNodeWithoutAVerdictIsAWarningAndNotOk() {
    assertThat(VerdictChecks.of(OLD_NODE))
        .singleElement()
        .returns(Check.Grade.WARN, Check::grade)
        .returns("none, because n1 runs a version before 0.3", Check::found);
  }

  @Test
  void eachFindingAppearsOnceAndOnlyACriticalOneFails() {
    Verdict.Builder verdict =
        Verdict.newBuilder()
            .setLevel(Level.CRITICAL)
            .setSummary("Lost.")
            .addFindings(
                Finding.newBuilder().setLevel(Level.CRITICAL).setText("Lost").setNextStep("list"))
            .addFindings(
                Finding.newBuilder().setLevel(Level.WARNING).setText("Old").setNextStep("back up"));

    assertThat(VerdictChecks.of(with(verdict)))
        .containsExactly(
            Check.fail("verdict", "Lost.", "list"), Check.warn("verdict", "Old.", "back up"));
  }

  @Test
  void theVerdictComesFromANodeThatHasOneAndReachesAQuorum() {
    ClusterStatusResponse partitioned = with(Verdict.newBuilder());
    ClusterStatusResponse connected = with(Verdict.newBuilder().setHasQuorum(true));

    assertThat(VerdictChecks.betterView(OLD_NODE, partitioned)).isSameAs(partitioned);
    assertThat(VerdictChecks.betterView(partitioned, OLD_NODE)).isSameAs(partitioned);
    assertThat(VerdictChecks.betterView(partitioned, connected)).isSameAs(connected);
    assertThat(VerdictChecks.betterView(connected, partitioned)).isSameAs(connected);
  }

  private static ClusterStatusResponse with(Verdict.Builder verdict) {
    return OLD_NODE.toBuilder().setVerdict(verdict).build();
  }
}
