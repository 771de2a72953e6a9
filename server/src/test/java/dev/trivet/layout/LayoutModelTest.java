package dev.trivet.layout;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.layout.ModelCluster.Bug;
import dev.trivet.testing.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link ModelCluster}. {@code -Dtrivet.seed} repeats one run. */
@Tag("system")
final class LayoutModelTest {
  private static final int SEEDS = Math.ceilDiv(Integer.getInteger("trivet.programs", 300), 10);

  @Test
  void everyExtentIsAlwaysOnTwoDisksAndAtRestOnExactlyItsHolders() {
    Seeds.take(SEEDS)
        .forEach(seed ->
            assertThatCode(new ModelCluster(seed, Bug.NONE)::run)
                .as("seed %d", seed)
                .doesNotThrowAnyException());
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void aPlantedBugIsFound(Bug bug) {
    assertThatThrownBy(
            () -> LongStream.rangeClosed(1, 100).forEach(seed -> new ModelCluster(seed, bug).run()))
        .hasMessageContaining("fewer than two");
  }
}
