package dev.trivet.replicate.propose;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class BatchLingerTest {
  private static final long ROUND = TimeUnit.MILLISECONDS.toNanos(3);

  private final BatchLinger batchLinger = new BatchLinger();
  private long now = 1_000_000_000;

  @Test
  void aSingleWriterNeverWaits() {
    for (int i = 0; i < 1_000; i++) {
      assertThat(batchLinger.wait(1, now)).isZero();
      entry(1, 0);
    }
  }

  @Test
  void anEntryWaitsForTheAcknowledgedWritersAndThoseQueuedAfterThem() {
    entry(5, 3);

    assertThat(batchLinger.wait(6, now)).isEqualTo(ROUND);
    assertThat(batchLinger.wait(8, now)).isZero();
  }

  @Test
  void itWaitsNoLongerThanTheLastEntryTook() {
    entry(5, 3);

    assertThat(batchLinger.wait(1, now + ROUND - 1)).isEqualTo(1);
    assertThat(batchLinger.wait(1, now + ROUND)).isZero();
  }

  @Test
  void itNeverWaitsLongerThanTwentyMilliseconds() {
    batchLinger.began(5);
    batchLinger.ended(5, 3, TimeUnit.SECONDS.toNanos(2), now);

    assertThat(batchLinger.wait(1, now)).isEqualTo(TimeUnit.MILLISECONDS.toNanos(20));
  }

  @Test
  void aWriterThatLeavesIsAwaitedOnlyOnce() {
    entry(5, 3);
    batchLinger.wait(4, now);
    now += ROUND;
    entry(4, 0);

    assertThat(batchLinger.wait(1, now)).isZero();
  }

  @Test
  void waitsInVainBecomeRareAndOneThatWasWorthItBringsThemBack() {
    int waitsInVain = 0;
    for (int i = 0; i < 1_000; i++) {
      if (batchLinger.wait(1, now) > 0) {
        waitsInVain++;
        now += ROUND;
      }
      entry(1, 1);
    }
    assertThat(waitsInVain).isBetween(1, 12);

    int waits = 0;
    for (int i = 0; i < 1_000; i++) {
      if (batchLinger.wait(1, now) > 0) {
        waits++;
      }
      entry(2, 0);
    }
    assertThat(waits).isGreaterThan(700);
  }

  @Test
  void oneOfEightMayStayAway() {
    entry(16, 0);

    assertThat(batchLinger.wait(13, now)).isPositive();
    assertThat(batchLinger.wait(14, now)).isZero();
  }

  /** An entry is sent now and acknowledged one round trip later. */
  private void entry(int commands, int waitingBehindIt) {
    batchLinger.began(commands);
    now += ROUND;
    batchLinger.ended(commands, waitingBehindIt, ROUND, now);
  }
}
