package dev.trivet.extents.moves;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class BandwidthTest {
  private static final long SECOND = 1_000_000_000;

  @Test
  void copiesShareTheLimitAndIdleTimeIsNotSavedUp() {
    Bandwidth bandwidth = new Bandwidth(0);

    assertThat(bandwidth.take(1000, 1000, 0)).isEqualTo(SECOND);
    assertThat(bandwidth.take(1000, 1000, 0)).isEqualTo(2 * SECOND);
    assertThat(bandwidth.take(1000, 0, 0)).isZero();
    assertThat(bandwidth.take(1000, 1000, 60 * SECOND)).isEqualTo(SECOND * 9 / 10);
  }
}
