package dev.trivet.extents.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

final class CommitPriorityTest {
  private long now = 1000 * CommitPriority.PERIOD_MILLIS;
  private final CommitPriority priority = new CommitPriority(() -> Instant.ofEpochMilli(now));

  @Test
  void backgroundWorkHasAllTheTimeWithoutCommits() {
    assertThat(stepsInFourSeconds(() -> {})).isEqualTo(4000);
  }

  @Test
  void backgroundWorkKeepsAQuarterOfTheTimeUnderConstantCommits() {
    assertThat(stepsInFourSeconds(priority::noteCommit)).isEqualTo(1000);
  }

  @Test
  void oneCommitDelaysBackgroundWorkOnce() {
    priority.noteCommit();

    assertThat(stepsInFourSeconds(() -> {})).isEqualTo(3700);
  }

  @Test
  void commitsAtTheSourceOfACopyCountButAreNotPassedOn() {
    assertThat(stepsInFourSeconds(priority::noteRemoteCommit)).isEqualTo(1000);

    priority.noteRemoteCommit();
    assertThat(priority.isServingCommits()).isFalse();
  }

  @Test
  void settingTheClockBackDoesNotProlongACommit() {
    priority.noteCommit();
    now -= 60_000;

    assertThat(stepsInFourSeconds(() -> {})).isEqualTo(4000);
  }

  /** Each step takes a millisecond. */
  private int stepsInFourSeconds(Runnable duringStep) {
    int steps = 0;
    for (long end = now + 4000; now < end; now += priority.delayMillis()) {
      duringStep.run();
      now++;
      steps++;
    }
    return steps;
  }
}
