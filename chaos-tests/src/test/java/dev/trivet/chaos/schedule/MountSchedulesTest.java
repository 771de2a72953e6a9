package dev.trivet.chaos.schedule;

import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Schedules.Result;
import dev.trivet.chaos.schedule.Schedules.Schedule;
import dev.trivet.chaos.schedule.mounts.Scenario;
import dev.trivet.testing.Seeds;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class MountSchedulesTest {
  /** Of each scenario. */
  private static final int SCHEDULES = Integer.getInteger("trivet.programs", 300) / 10;

  /** With fewer, a situation could be missed by chance. */
  private static final int SCHEDULES_THAT_REACH_ALL = 30;

  @Test
  @Timeout(value = 1, unit = HOURS)
  void noScheduleDeadlocksOrLosesOrHidesAWrite(@TempDir Path directory) throws Exception {
    List<Long> seeds = Seeds.take(SCHEDULES);

    Result result = Schedules.in(directory).run(seeds.getFirst(), seeds.size(), Scenario.values());

    assertThat(result.failed())
        .as("a failed schedule, which -Dtrivet.seed=SEED repeats:%n%s", result.output())
        .isNull();
    if (seeds.size() >= SCHEDULES_THAT_REACH_ALL) {
      for (Scenario scenario : Scenario.values()) {
        assertThat(result.passed())
            .filteredOn(schedule -> schedule.scenario() == scenario)
            .flatMap(Schedule::reached)
            .as("the situations of %s", scenario)
            .containsAll(scenario.situations());
      }
    }
  }
}
