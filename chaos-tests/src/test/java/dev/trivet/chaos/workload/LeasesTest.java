package dev.trivet.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.environment.SmallStore;
import dev.trivet.chaos.history.lease.LeaseCall;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LeasesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @Test
  void aLeaseThatNeverExpiresIsFoundHoweverSoonTheRunEnds() throws Exception {
    List<Judgement> judgements;
    try (SmallStore store = new SmallStore();
        Leases leases =
            new Leases(List.of(store.endpoint()), 1, Duration.ofSeconds(1), Duration.ZERO)) {
      leases.start();
      await()
          .atMost(PATIENCE)
          .until(() ->
              leases.operations().stream()
                  .anyMatch(operation -> operation.call() instanceof LeaseCall.Attach));
      leases.stop();

      judgements = leases.judge();
    }

    assertThat(judgements.getFirst().findings())
        .extracting(Finding::promise)
        .contains("a lease that nobody renews expires");
  }
}
