package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class WatchdogTest {
  private static final Duration ON_TIME = Duration.ofMillis(250);

  private final OneFile handler = new OneFile();
  private final AtomicLong now = new AtomicLong();
  private final AtomicLong oldest = new AtomicLong(2);
  private final Watchdog watchdog = new Watchdog(handler, oldest::get, now::get);

  private boolean firesIn(int checks, Duration interval) {
    boolean hasFired = false;
    for (int i = 0; i < checks; i++) {
      now.addAndGet(interval.toNanos());
      hasFired |= watchdog.isStuck();
    }
    return hasFired;
  }

  @Test
  void onlyTheSameRequestForTwoMinutesIsStuck() {
    assertThat(firesIn(470, ON_TIME)).isFalse();
    oldest.set(4);
    assertThat(firesIn(470, ON_TIME)).isFalse();
    assertThat(firesIn(20, ON_TIME)).isTrue();
  }

  @Test
  void aPauseAnOverloadOrAnOutageStartsTheCountAgain() {
    assertThat(firesIn(470, ON_TIME)).isFalse();
    assertThat(firesIn(1, Duration.ofHours(1))).isFalse();
    assertThat(firesIn(470, ON_TIME)).isFalse();
    assertThat(firesIn(1000, Duration.ofSeconds(3))).isFalse();
    handler.isStalled = true;
    assertThat(firesIn(1000, ON_TIME)).isFalse();
  }

  @Test
  void theDumpShowsWhereThreadsAre() {
    assertThat(Watchdog.dumpThreads()).contains("theDumpShowsWhereThreadsAre");
  }
}
