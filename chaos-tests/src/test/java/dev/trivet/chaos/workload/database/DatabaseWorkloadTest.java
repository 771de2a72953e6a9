package dev.trivet.chaos.workload.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class DatabaseWorkloadTest {
  @Test
  void aCopyMustHoldEarlierCommitsAndMayHoldLaterOnes() {
    Map<String, String> acknowledged = Map.of("intact", "a", "changed", "b", "missing", "c");
    Map<String, String> stored = Map.of("intact", "a", "changed", "x", "later", "d");

    assertThat(DatabaseWorkload.differencesOfCopy(acknowledged, stored))
        .containsExactly(
            "changed has other content than was acknowledged", "acknowledged missing is lost");
  }
}
