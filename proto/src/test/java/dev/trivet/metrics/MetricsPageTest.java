package dev.trivet.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class MetricsPageTest {
  @Test
  void includedPagesShareTheHeadingsOfTheirMetrics() {
    MetricSource first = page -> page.gauge("a", "A.", 1, "volume", "x");
    MetricSource second = page -> page.counter("b_total", "B.", 2);
    MetricSource third = page -> page.gauge("a", "A.", 3, "volume", "y");
    String other = MetricsPage.render(List.of(third));

    assertThat(MetricsPage.render(List.of(first, second, page -> page.include(other))))
        .isEqualTo(MetricsPage.render(List.of(first, second, third)));
  }

  @Test
  void integersAreWrittenWithoutFractionOrExponent() {
    String text =
        render(page -> {
          page.gauge("a", "Help.", 123_456_789_012L);
          page.gauge("b", "Help.", 1_700_000_000.25);
          page.gauge("c", "Help.", Double.POSITIVE_INFINITY);
          page.counter("d_total", "Help.", 1);
        });

    assertThat(text.lines())
        .contains("a 123456789012", "b 1700000000.25", "c +Inf", "d_total 1")
        .contains("# TYPE d_total counter");
  }

  @Test
  void aLabelStaysOneValueOnOneLine() {
    String text = render(page -> page.gauge("a", "Help.", 1, "name", "x\"} 2.0\nb\\"));

    assertThat(text.lines()).hasSize(3).contains("a{name=\"x\\\"} 2.0\\nb\\\\\"} 1");
  }

  @Test
  void aHistogramCountsEachDurationFromItsBucketUp() {
    LatencyHistogram histogram = new LatencyHistogram();
    histogram.record(1_000_000);
    histogram.record(1_001_000);
    histogram.record(60_000_000_000L);

    assertThat(render(page -> page.histogram("h", "Help.", histogram.snapshot())).lines())
        .contains("h_bucket{le=\"5.0E-4\"} 0", "h_bucket{le=\"0.001\"} 1")
        .contains("h_bucket{le=\"10.0\"} 2", "h_bucket{le=\"+Inf\"} 3")
        .contains("h_count 3", "h_sum 60.002001");
  }

  @Test
  void quantilesCoverOnlyTheDurationsBetweenTwoSnapshots() {
    LatencyHistogram histogram = new LatencyHistogram();
    histogram.record(9_000_000_000L);
    LatencyHistogram.Snapshot before = histogram.snapshot();
    histogram.record(6_000_000);
    histogram.record(9_000_000);

    assertThat(histogram.snapshot().minus(before).quantileSeconds(0.5)).isEqualTo(0.0075);
    assertThat(before.minus(before).quantileSeconds(0.5)).isZero();
  }

  private static String render(MetricSource source) {
    return MetricsPage.render(List.of(source));
  }
}
