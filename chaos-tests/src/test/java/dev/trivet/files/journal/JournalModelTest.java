package dev.trivet.files.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.testing.Seeds;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks every {@link Invariant}. {@code -Dtrivet.seed} repeats one random run. */
@ExtendWith(MutedLog.class)
@Tag("system")
final class JournalModelTest {
  private static final int SEEDS = Integer.getInteger("trivet.programs", 300);
  private static final int WALK_STEPS = 300;

  @ParameterizedTest
  @EnumSource
  void everyInterleavingKeepsTheInvariants(Scenario scenario) {
    search(scenario, scenario.events);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void aFurtherDelayedMessageKeepsThemToo(Scenario scenario) {
    search(scenario, Stream.concat(scenario.events.stream(), Stream.of(Event.DELAY)).toList());
  }

  @Test
  void longRandomRunsKeepTheInvariants() {
    List<Event> events =
        Arrays.stream(Event.values())
            .flatMap(event -> Collections.nCopies(limitOf(event), event).stream())
            .toList();

    Seeds.take(SEEDS)
        .forEach(seed ->
            new Explorer(seed % 2 == 0 ? 3 : 1 + Math.floorMod(seed, 5), events)
                .walk(seed, WALK_STEPS));
  }

  private static int limitOf(Event event) {
    return switch (event) {
      case APPEND, RECOVER -> 60;
      case WRITE, CHECKPOINT, APPLY, TIMEOUT -> 20;
      case DELAY, PASS_TIME, NEW_MOUNT -> 10;
      case UPLOAD, SWEEP, SEAL, TRIM, DROP, DUPLICATE, CRASH -> 5;
      case FENCE, FAIL_SYNC, CHANGE_MEMBERS, ELECT, VOLUME_COMMAND -> 2;
      case MOVE, OUTAGE, END_SESSION, LOSE_DATA, CONTINUE -> 1;
    };
  }

  private static void search(Scenario scenario, List<Event> events) {
    Explorer explorer = new Explorer(scenario.voters, events);

    int states = explorer.search();

    System.out.println(scenario + ": " + states + " states");

    assertThat(explorer.occurred()).containsAll(events);
  }
}
