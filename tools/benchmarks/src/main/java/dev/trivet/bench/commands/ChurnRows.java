package dev.trivet.bench.commands;

import com.google.protobuf.Struct;
import com.google.protobuf.util.Values;
import dev.trivet.bench.churn.ChurnSample;
import dev.trivet.bench.churn.ChurnVerdict;
import dev.trivet.cli.output.Output;
import java.util.List;
import java.util.Locale;

/** Prints each sample of a churn run as it arrives, and the run's verdict. */
final class ChurnRows {
  private static final String TITLES =
      "%7s %9s %8s %8s %6s %7s %9s %8s %9s %9s %9s %7s %10s"
          .formatted(
              "seconds",
              "writes/s",
              "p50 ms",
              "p99 ms",
              "lists",
              "again",
              "events",
              "compacts",
              "disk MiB",
              "max MiB",
              "rss MiB",
              "errors",
              "violations");

  private final Output output;
  private boolean hasTitles;

  ChurnRows(Output output) {
    this.output = output;
  }

  void show(ChurnSample sample) {
    output.show(
        () -> json(sample),
        () -> List.of(BenchOptions.rate(sample.writesPerSecond())),
        () -> print(sample));
  }

  void show(ChurnVerdict verdict) {
    output.show(() -> json(verdict), List::of, () -> print(verdict));
  }

  private void print(ChurnSample sample) {
    if (!hasTitles) {
      hasTitles = true;
      output.line(TITLES);
    }
    output.line(
        String.format(
            Locale.ROOT,
            "%7.0f %9.1f %8.2f %8.2f %6d %7d %9d %8d %9.1f %9.1f %9.1f %7d %10d",
            sample.seconds(),
            sample.writesPerSecond(),
            sample.p50Millis(),
            sample.p99Millis(),
            sample.lists(),
            sample.listsBegunAgain(),
            sample.events(),
            sample.compactions(),
            sample.diskMiB(),
            sample.largestDiskMiB(),
            sample.serverRssMiB(),
            sample.failures(),
            sample.violations()));
  }

  private void print(ChurnVerdict verdict) {
    output.line(
        String.format(
            Locale.ROOT,
            "last quarter / second quarter: disk %.3f, memory %.3f; errors %d, violations %d",
            verdict.diskGrowth(),
            verdict.rssGrowth(),
            verdict.failures(),
            verdict.violations()));
    if (!verdict.firstFailure().isEmpty()) {
      output.line("first error: " + verdict.firstFailure());
    }
    if (!verdict.firstViolation().isEmpty()) {
      output.line("first violation: " + verdict.firstViolation());
    }
  }

  private static Struct json(ChurnSample sample) {
    return Struct.newBuilder()
        .putFields("seconds", Values.of(sample.seconds()))
        .putFields("writes_per_second", Values.of(sample.writesPerSecond()))
        .putFields("p50_ms", Values.of(sample.p50Millis()))
        .putFields("p99_ms", Values.of(sample.p99Millis()))
        .putFields("lists", Values.of((double) sample.lists()))
        .putFields("lists_begun_again", Values.of((double) sample.listsBegunAgain()))
        .putFields("events", Values.of((double) sample.events()))
        .putFields("compactions", Values.of((double) sample.compactions()))
        .putFields("disk_mib", Values.of(sample.diskMiB()))
        .putFields("largest_disk_mib", Values.of(sample.largestDiskMiB()))
        .putFields("server_rss_mib", Values.of(sample.serverRssMiB()))
        .putFields("errors", Values.of((double) sample.failures()))
        .putFields("violations", Values.of((double) sample.violations()))
        .build();
  }

  private static Struct json(ChurnVerdict verdict) {
    return Struct.newBuilder()
        .putFields("disk_growth", Values.of(verdict.diskGrowth()))
        .putFields("rss_growth", Values.of(verdict.rssGrowth()))
        .putFields("errors", Values.of((double) verdict.failures()))
        .putFields("violations", Values.of((double) verdict.violations()))
        .putFields("first_error", Values.of(verdict.firstFailure()))
        .putFields("first_violation", Values.of(verdict.firstViolation()))
        .build();
  }
}
