package dev.trivet.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.bench.wire.Access;
import dev.trivet.client.SmallNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LeaseBenchTest {
  @Test
  void aStallShowsInEveryRenewalThatWasDueDuringIt() throws Exception {
    StallingLeases leases = new StallingLeases(Duration.ofMillis(600));

    try (SmallNode node = SmallNode.with(leases)) {
      LoadReport report =
          LeaseBench.run(
              new LeaseLoad(
                  List.of(node.endpoint()),
                  1,
                  1,
                  200,
                  new Timing(Duration.ZERO, Duration.ofMillis(1_500), List.of())),
              Access.OPEN);

      assertThat(leases.askedMeanwhile()).as("one renewal of a lease at a time").isEqualTo(1);
      assertThat(report.p99Millis()).isGreaterThan(300);
    }
  }
}
