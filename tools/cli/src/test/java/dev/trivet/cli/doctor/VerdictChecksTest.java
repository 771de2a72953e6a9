package dev.trivet.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.console.Verdict.Level;
import org.junit.jupiter.api.Test;

final class VerdictChecksTest {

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
  void theVerdictComesFromANodeThatReachesAQuorum() {
    ClusterStatusResponse partitioned = with(Verdict.newBuilder());
    ClusterStatusResponse connected = with(Verdict.newBuilder().setHasQuorum(true));

    assertThat(VerdictChecks.betterView(partitioned, connected)).isSameAs(connected);
    assertThat(VerdictChecks.betterView(connected, partitioned)).isSameAs(connected);
  }

  private static ClusterStatusResponse with(Verdict.Builder verdict) {
    return ClusterStatusResponse.newBuilder().setVerdict(verdict).build();
  }
}
