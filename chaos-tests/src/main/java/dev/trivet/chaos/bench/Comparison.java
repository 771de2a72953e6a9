package dev.trivet.chaos.bench;

import dev.trivet.bench.LoadReport;
import dev.trivet.chaos.environment.Software;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Collects the runs of both systems and prints them as a table. Not thread-safe. */
final class Comparison {
  private final Map<Task, Map<Software, List<LoadReport>>> runs = new LinkedHashMap<>();

  void add(Task task, Software software, LoadReport report) {
    runs.computeIfAbsent(task, _ -> new EnumMap<>(Software.class))
        .computeIfAbsent(software, _ -> new ArrayList<>())
        .add(report);
  }

  /** Requests that failed, in all runs; a table of such runs says little. */
  long errors() {
    return runs.values().stream()
        .flatMap(both -> both.values().stream())
        .flatMap(List::stream)
        .mapToLong(LoadReport::errors)
        .sum();
  }

  /**
   * A Markdown table with a row for each task that both systems ran. Each value is the median of
   * its runs, and the ratio compares the two throughputs.
   */
  List<String> table() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "| load | clients | etcd ops/s | Trivet ops/s | ratio | etcd p50 / p99 / p99.9 ms"
            + " | Trivet p50 / p99 / p99.9 ms | etcd CPU µs/op | Trivet CPU µs/op"
            + " | etcd RSS MiB | Trivet RSS MiB |");
    lines.add("|---|---|---|---|---|---|---|---|---|---|---|");
    runs.forEach((task, both) -> {
      List<LoadReport> etcd = both.getOrDefault(Software.ETCD, List.of());
      List<LoadReport> ours = both.getOrDefault(Software.TRIVET, List.of());
      if (!etcd.isEmpty() && !ours.isEmpty()) {
        lines.add(row(task, etcd, ours));
      }
    });
    return lines;
  }

  private static String row(Task task, List<LoadReport> etcd, List<LoadReport> ours) {
    double theirRate = median(etcd, LoadReport::perSecond);
    double ourRate = median(ours, LoadReport::perSecond);
    return "| %s | %s | %,.0f | %,.0f | %.2f | %s | %s | %,.1f | %,.1f | %,.0f | %,.0f |"
        .formatted(
            task.load().name().toLowerCase(Locale.ROOT),
            task.describeClients(),
            theirRate,
            ourRate,
            ourRate / theirRate,
            latencies(etcd),
            latencies(ours),
            median(etcd, LoadReport::serverCpuMicrosPerOp),
            median(ours, LoadReport::serverCpuMicrosPerOp),
            median(etcd, LoadReport::serverRssMiB),
            median(ours, LoadReport::serverRssMiB));
  }

  private static String latencies(List<LoadReport> reports) {
    return "%.2f / %.1f / %.1f"
        .formatted(
            median(reports, LoadReport::p50Millis),
            median(reports, LoadReport::p99Millis),
            median(reports, LoadReport::p999Millis));
  }

  /** The middle one; of an even number the lower of the two. */
  private static double median(List<LoadReport> reports, ToDoubleFunction<LoadReport> figure) {
    double[] sorted = reports.stream().mapToDouble(figure).sorted().toArray();
    return sorted[(sorted.length - 1) / 2];
  }
}
