package dev.trivet.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The values of one scrape. A metric is added once for each combination of its labels, which are
 * given as alternating names and values. Confined to one thread.
 */
public final class MetricsPage {
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  /** Up to here a double holds every integer. */
  private static final double MAX_EXACT = 0x1p53;

  private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
  private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
  private final Map<String, HistogramSnapshot.Builder> histograms = new HashMap<>();
  private final StringBuilder included = new StringBuilder();

  private MetricsPage() {}

  /** Collects the sources and returns their metrics in Prometheus's text format. */
  public static String render(List<MetricSource> sources) {
    MetricsPage page = new MetricsPage();
    sources.forEach(source -> source.addTo(page));
    return page.text();
  }

  /** Adds a value that can rise and fall. */
  public void gauge(String name, String help, double value, String... labels) {
    gauges
        .computeIfAbsent(name, key -> GaugeSnapshot.builder().name(key).help(help))
        .dataPoint(GaugeDataPointSnapshot.builder().value(value).labels(Labels.of(labels)).build());
  }

  /** Adds a count or a size that can rise and fall. */
  public void gauge(String name, String help, long value, String... labels) {
    gauge(name, help, (double) value, labels);
  }

  /** Adds a gauge that is 1 or 0. */
  public void gauge(String name, String help, boolean value, String... labels) {
    gauge(name, help, value ? 1.0 : 0.0, labels);
  }

  /** Adds a value that only rises while the process runs. Its name ends in {@code _total}. */
  public void counter(String name, String help, double value, String... labels) {
    counters
        .computeIfAbsent(
            name, key -> CounterSnapshot.builder().name(key.replaceFirst("_total$", "")).help(help))
        .dataPoint(
            CounterDataPointSnapshot.builder().value(value).labels(Labels.of(labels)).build());
  }

  /** Adds a count that only rises while the process runs. Its name ends in {@code _total}. */
  public void counter(String name, String help, long value, String... labels) {
    counter(name, help, (double) value, labels);
  }

  /** Adds a classic histogram of seconds. */
  public void histogram(
      String name, String help, LatencyHistogram.Snapshot value, String... labels) {
    histograms
        .computeIfAbsent(name, key -> HistogramSnapshot.builder().name(key).help(help))
        .dataPoint(
            HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(
                    ClassicHistogramBuckets.of(
                        LatencyHistogram.Snapshot.upperBoundsSeconds(), value.counts()))
                .sum(value.sumSeconds())
                .labels(Labels.of(labels))
                .build());
  }

  /** Adds the metrics that another process has {@linkplain #render rendered}. */
  public void include(String text) {
    included.append(text);
  }

  private String text() {
    List<MetricSnapshot> all = new ArrayList<>();
    gauges.values().forEach(builder -> all.add(builder.build()));
    counters.values().forEach(builder -> all.add(builder.build()));
    histograms.values().forEach(builder -> all.add(builder.build()));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(1 << 16);
    try {
      PrometheusTextFormatWriter.create().write(bytes, new MetricSnapshots(all));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    StringBuilder text = new StringBuilder(bytes.size());
    bytes.toString(UTF_8).lines().forEach(line -> text.append(withPlainValue(line)).append('\n'));
    return included.isEmpty() ? text.toString() : merged(text.append(included).toString());
  }

  /** The format allows each metric one heading, which all of its values must follow. */
  private static String merged(String pages) {
    Map<String, Set<String>> linesByName = new TreeMap<>();
    String name = "";
    for (String line : pages.lines().toList()) {
      if (line.startsWith("# ")) {
        name = line.split(" ", 4)[2];
      }
      linesByName.computeIfAbsent(name, key -> new LinkedHashSet<>()).add(line + "\n");
    }
    StringBuilder text = new StringBuilder(pages.length());
    linesByName.values().forEach(lines -> lines.forEach(text::append));
    return text.toString();
  }

  /** The library writes 1.0 and 1.2E7, but shell scripts compare these values as integers. */
  private static String withPlainValue(String line) {
    int start = line.lastIndexOf(' ') + 1;
    if (line.startsWith("#") || line.indexOf('.', start) < 0) {
      return line;
    }
    double value = Double.parseDouble(line.substring(start));
    return line.substring(0, start)
        + (value == Math.rint(value) && Math.abs(value) <= MAX_EXACT
            ? Long.toString((long) value)
            : BigDecimal.valueOf(value).toPlainString());
  }
}
