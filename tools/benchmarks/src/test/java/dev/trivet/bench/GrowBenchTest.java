package dev.trivet.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.bench.wire.Access;
import dev.trivet.client.SmallNode;
import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class GrowBenchTest {
  @Test
  void aRequestThatFailsDoesNotEndAMeasurement() throws Exception {
    List<String> measured = new ArrayList<>();

    try (SmallNode node = SmallNode.start()) {
      GrowBench.run(
          new GrowLoad(
              List.of(node.endpoint()),
              1,
              1_000,
              4,
              1,
              16,
              new Timing(Duration.ZERO, Duration.ofSeconds(1), List.of())),
          Access.OPEN,
          report -> {
            if (measured.isEmpty()) {
              node.refusesReads(ErrorCode.NO_LEADER, 1);
            }
            measured.add(report.op());
          });
    }

    assertThat(measured).containsExactly("load", "get", "put");
  }
}
