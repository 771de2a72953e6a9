package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks each {@link DelegationInvariant} with real mounts and a real node, without a kernel.
 * {@code -Dtrivet.seed=N} repeats one program.
 */
@Timeout(value = 4, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class DelegationModelIT {
  private static final int STEPS = 200;
  private static final int MAX_ATTEMPTS = 20;

  /** One of so many consecutive seeds delays the change feed. Each run has at least that many. */
  private static final int LATE_FEED_EVERY = 6;

  private static InProcessNode node;

  enum Scenario {
    GRANT,
    RECALL,
    CROSSING_RECALLS,
    STALLED_JOURNAL,
    DEAD_OWNER,
    ENDED_OWNER
  }

  @BeforeAll
  static void startNode() throws IOException {
    node = new InProcessNode();
    node.expireUntil(() -> true);
  }

  @AfterAll
  static void stopNode() throws IOException {
    node.close();
  }

  static List<Long> seeds() {
    return Seeds.take(Math.max(LATE_FEED_EVERY, Integer.getInteger("trivet.programs", 0) / 250));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void randomCallsAgreeWithTheModel(long seed) {
    withTwoMounts(
        seed,
        mounts -> {
          mounts.delaysAllChanges = seed % LATE_FEED_EVERY == 0;
          DelegationProgram program = new DelegationProgram(seed, mounts);
          for (int step = 0; step < STEPS; step++) {
            program.step();
          }
          program.finish();
        });
  }

  @Test
  void aMountWithoutDelegationsSeesAndChangesWhatOthersOwn() {
    withTwoMounts(
        1,
        mounts -> {
          DelegationProgram program = new DelegationProgram(1, mounts);
          program.makeSomeCalls();
          program.visitWithOldMount();
          program.makeSomeCalls();
          program.finish();
        });
  }

  /** On a busy machine, a scenario may need several attempts to reach its interleaving. */
  @ParameterizedTest
  @EnumSource
  void theInvariantsHold(Scenario scenario) {
    withTwoMounts(
        1,
        mounts -> {
          DelegationScenarios scenarios = new DelegationScenarios(mounts);
          for (int attempt = 1; !reaches(scenario, scenarios, mounts); attempt++) {
            assertThat(attempt).as("attempts to reach %s", scenario).isLessThan(MAX_ATTEMPTS);
            if (mounts.all().size() < 2) {
              mounts.add(attempt, false);
            }
          }
        });
  }

  private static boolean reaches(
      Scenario scenario, DelegationScenarios scenarios, DelegatingMounts mounts) {
    SharingMount one = mounts.all().getFirst();
    SharingMount other = mounts.all().getLast();
    return switch (scenario) {
      case GRANT -> scenarios.grant(one, other) && mounts.monitor.claims() > 0;
      case RECALL -> scenarios.recall(one, other, 10) && scenarios.recall(other, one, 300_000);
      case CROSSING_RECALLS -> scenarios.crossRecalls(one, other);
      case STALLED_JOURNAL -> scenarios.stall(one, other);
      case DEAD_OWNER -> scenarios.killOwner(one, other, 2, /* lapses= */ true);
      case ENDED_OWNER -> scenarios.killOwner(one, other, 2, /* lapses= */ false);
    };
  }

  private static void withTwoMounts(long seed, Consumer<DelegatingMounts> test) {
    try (DelegatingMounts mounts = new DelegatingMounts(node)) {
      mounts.add(seed, false);
      mounts.add(-seed, false);
      try {
        test.accept(mounts);
      } finally {
        // What the monitor has seen is the cause of any other failure.
        mounts.monitor.requireNoViolation();
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
    }
  }
}
