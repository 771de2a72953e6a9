package dev.trivet.nio.internal.vfs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LeaseClockTest {
  private long nanos = 5;
  private long wallMillis = 1_000_000;
  private final LeaseClock clock = new LeaseClock(() -> nanos, () -> wallMillis);

  @Test
  void timeThatBothClocksSeeCountsOnce() {
    nanos += 2_000_000_000;
    wallMillis += 2001;

    assertThat(clock.getAsLong()).isEqualTo(2_000_000_005);
  }

  @Test
  void aSuspensionCountsEvenAfterTheWallClockWasSetBack() {
    wallMillis -= 60_000;
    assertThat(clock.getAsLong()).isEqualTo(5);

    wallMillis += 10_000;

    assertThat(clock.getAsLong()).isEqualTo(10_000_000_005L);
  }
}
