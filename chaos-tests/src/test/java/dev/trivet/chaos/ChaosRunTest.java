package dev.trivet.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.check.Vacuity;
import dev.trivet.chaos.fault.Evidence;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.chaos.workload.ledger.LedgerWorkload;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
final class ChaosRunTest {
  @Test
  void aWorkloadThatNobodyAnswersInTheEndIsUndecidedAndEndsNoRun() throws Exception {
    List<Judgement> judgements;
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        LedgerWorkload keys =
            new LedgerWorkload(
                "keys", () -> new KeyWorkload(List.of("127.0.0.1:" + silent.getLocalPort())))) {
      keys.start();
      keys.stop();

      judgements = ChaosRun.judged(keys);
    }

    assertThat(judgements).extracting(Judgement::outcome).containsExactly(Outcome.UNDECIDED);
  }

  @Test
  void aFailedAssertionBreaksTheRun() {
    assertThat(ChaosRun.judgeAssertions(List.of())).isEmpty();
    assertThat(ChaosRun.judgeAssertions(List.of("an assertion failed")))
        .extracting(Judgement::outcome)
        .containsExactly(Outcome.BROKEN);
  }

  @Test
  void faultsThatWereToComeAndDidNotAreMissed() {
    ChaosReport.Step step =
        new ChaosReport.Step(
            1, List.of("transfer"), List.of("n1"), new Evidence(true, "moved"), 0, 1, 5, 0, "");

    assertThat(ChaosRun.bites(List.of(step), 3))
        .containsExactly(
            new Vacuity.Bite("transfer", List.of("moved")),
            new Vacuity.Bite("2 more that were to come", List.of()));
    assertThat(ChaosRun.bites(List.of(step), 1)).hasSize(1);
  }
}
