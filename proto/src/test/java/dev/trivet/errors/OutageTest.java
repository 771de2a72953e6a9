package dev.trivet.errors;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class OutageTest {
  private final Outage outage = new Outage();

  @Test
  void eachCauseAndTheEndAreReportedOncePerOutage() {
    for (int round = 0; round < 2; round++) {
      assertThat(outage.ended()).isFalse();
      assertThat(Stream.of("down", "down", "denied", "down").filter(outage::failed))
          .containsExactly("down", "denied");
      assertThat(outage.ended()).isTrue();
    }
  }

  @Test
  void causesThatAlwaysDifferDoNotFillTheLog() {
    assertThat(IntStream.range(0, 1000).filter(outage::failed)).hasSize(8);
  }
}
