package dev.trivet.client.internal.frames;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HandshakeBackoffTest {
  private static final long SECOND = 1_000_000_000;

  private final HandshakeBackoff backoff = new HandshakeBackoff();

  @Test
  void timeoutsThatOverlapCauseNoPause() {
    backoff.timedOut("a", 0, SECOND);
    backoff.timedOut("a", 1, SECOND + 1);

    assertThat(backoff.isPaused("a", SECOND + 2)).isFalse();
  }

  @Test
  void thePauseGrowsToALimitAndEndsWithAHandshake() {
    for (int i = 0; i < 5; i++) {
      backoff.timedOut("a", 10L * i * SECOND, (10L * i + 1) * SECOND);
    }

    assertThat(backoff.isPaused("a", 43 * SECOND - 1)).isTrue();
    assertThat(backoff.isPaused("a", 45 * SECOND)).isFalse();
    assertThat(backoff.isPaused("b", 42 * SECOND)).isFalse();
    backoff.succeeded("a");
    assertThat(backoff.isPaused("a", 42 * SECOND)).isFalse();
  }
}
