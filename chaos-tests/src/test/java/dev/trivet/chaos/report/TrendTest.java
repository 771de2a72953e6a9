package dev.trivet.chaos.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TrendTest {
  private static Trend trend(boolean isThroughput, double... values) {
    return new Trend(
        "<memory>",
        "n1",
        isThroughput,
        IntStream.range(0, values.length)
            .mapToObj(i -> new Trend.Point(i + 0.5, values[i]))
            .toList());
  }

  @Test
  void aWarmUpAndASpikeAreNotGrowth() {
    assertThat(trend(false, 1, 5, 9, 10, 10, 10, 10, 90, 11).levelsOff(9)).isTrue();
  }

  @Test
  void aLeakAndASlowdownAreFound() {
    assertThat(trend(false, 10, 14, 18).levelsOff(3)).isFalse();
    assertThat(trend(true, 10, 14, 18).levelsOff(3)).isTrue();
    assertThat(trend(true, 18, 14, 10).levelsOff(3)).isFalse();
  }

  @Test
  void missingSamplesAndAStalledLoadDoNotPass() {
    assertThat(trend(false, 10, 10).levelsOff(3)).isFalse();
    assertThat(trend(true, 10, 0, 0).levelsOff(3)).isFalse();
  }

  @Test
  void theReportPlotsTheSamplesAndEscapesText() {
    assertThat(TrendReport.html(List.of(trend(false, 10, 14, 18)), 3, List.of(), List.of("<leak>")))
        .contains("<polyline", "n1 from 14.0 to 18.0", "<title>BROKEN", "&lt;leak&gt;")
        .doesNotContain("<memory>");
  }
}
