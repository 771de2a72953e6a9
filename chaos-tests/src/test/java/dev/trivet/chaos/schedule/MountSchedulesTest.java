package dev.trivet.chaos.schedule;

import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Schedules.Result;
import dev.trivet.chaos.schedule.Schedules.Schedule;
import dev.trivet.chaos.schedule.mounts.Scenario;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class MountSchedulesTest {
  private static final int PROGRAMS = Integer.getInteger("trivet.programs", 300);

  /** With fewer, a situation could be missed by chance. */
  private static final int SCHEDULES_THAT_REACH_ALL = 30;

  /** These have more threads and longer scripts, and so fewer schedules. */
  private static final EnumSet<Scenario> OF_SESSIONS =
      EnumSet.range(Scenario.SESSION_WITHOUT_REPORTS, Scenario.LOCKS_THROUGH_FAULTS);

  @SuppressWarnings("NullAway.Init") // Set before all tests.
  private static Schedules schedules;

  @BeforeAll
  static void instrument(@TempDir Path directory) throws IOException {
    schedules = Schedules.in(directory);
  }

  @Test
  @Timeout(value = 1, unit = HOURS)
  void noScheduleDeadlocksOrLosesOrHidesAWrite() throws Exception {
    check(EnumSet.complementOf(OF_SESSIONS), PROGRAMS / 10);
  }

  @Test
  @Timeout(value = 1, unit = HOURS)
  void locksAndCommandsSurviveElectionsAndLostMessages() throws Exception {
    check(OF_SESSIONS, Math.max(1, PROGRAMS / 50));
  }

  private static void check(Set<Scenario> scenarios, int count) throws Exception {
    List<Long> seeds = Seeds.take(count);

    Result result =
        schedules.run(seeds.getFirst(), seeds.size(), scenarios.toArray(Scenario[]::new));

    assertThat(result.failed())
        .as("a failed schedule, which -Dtrivet.seed=SEED repeats:%n%s", result.output())
        .isNull();
    if (seeds.size() >= SCHEDULES_THAT_REACH_ALL) {
      for (Scenario scenario : scenarios) {
        assertThat(result.passed())
            .filteredOn(schedule -> schedule.scenario() == scenario)
            .flatMap(Schedule::reached)
            .as("the situations of %s", scenario)
            .containsAll(scenario.situations());
      }
    }
  }
}
