package dev.trivet.bench.commands;

import dev.trivet.bench.churn.ChurnBench;
import dev.trivet.bench.churn.ChurnLoad;
import dev.trivet.bench.churn.ChurnVerdict;
import dev.trivet.cli.options.Seconds;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "churn",
    description =
        "Run a Kubernetes-like workload, verify watches and lists, and track disk and"
            + " memory growth. Writes and deletes keys under /registry/trivetbenchpods/, and"
            + " compacts.",
    footer = {
      "Exits with 7 if a response was wrong, or if growth exceeded --max-growth.",
      "Example: trivet bench churn --objects 1000 --seconds 60"
    })
final class BenchChurnCommand implements Callable<Integer> {
  @Mixin private final BenchOptions options = new BenchOptions();

  @Option(
      names = "--objects",
      paramLabel = "N",
      defaultValue = "5000",
      description = "Number of live objects (default: ${DEFAULT-VALUE}).")
  private int objects;

  @Option(
      names = "--value-size",
      paramLabel = "BYTES",
      defaultValue = "1024",
      description = "Bytes per value (default: ${DEFAULT-VALUE}).")
  private int valueSize;

  @Option(
      names = "--writers",
      paramLabel = "N",
      defaultValue = "32",
      description = "Maximum transactions in flight (default: ${DEFAULT-VALUE}).")
  private int writers;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "0",
      description = "Writes per second; 0 means unlimited (default: ${DEFAULT-VALUE}).")
  private int writesPerSecond;

  @Option(
      names = "--watchers",
      paramLabel = "N",
      defaultValue = "3",
      description = "Number of watchers, each on all objects (default: ${DEFAULT-VALUE}).")
  private int watchers;

  @Option(
      names = "--lists-per-minute",
      paramLabel = "N",
      defaultValue = "12",
      description = "Paginated lists of all objects per minute (default: ${DEFAULT-VALUE}).")
  private int listsPerMinute;

  @Option(
      names = "--compact-every",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "60",
      description =
          "Compaction interval; each compaction keeps this much history (default: ${DEFAULT-VALUE}).")
  private double compactEvery;

  @Option(
      names = "--progress-every",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "5",
      description =
          "Interval of the watchers' progress requests; 0 means none (default: ${DEFAULT-VALUE}).")
  private double progressEvery;

  @Option(
      names = "--sample-every",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "10",
      description = "Interval between result rows (default: ${DEFAULT-VALUE}).")
  private double sampleEvery;

  @Option(
      names = {"--data", "--data-dir"},
      split = ",",
      paramLabel = "DIR",
      description = "Local data directories whose size is reported.")
  private List<Path> directories = List.of();

  @Option(
      names = "--max-growth",
      paramLabel = "FACTOR",
      defaultValue = "0",
      description =
          "Fail if disk or memory use in the last quarter of the run exceeds the second"
              + " quarter's by this factor; 0 only reports it (default: ${DEFAULT-VALUE}).")
  private double maxGrowth;

  @Override
  public Integer call() throws InterruptedException {
    ChurnLoad load =
        new ChurnLoad(
            options.endpoints(),
            options.connections(),
            objects,
            valueSize,
            writers,
            writesPerSecond,
            watchers,
            listsPerMinute,
            BenchOptions.duration(compactEvery),
            BenchOptions.duration(progressEvery),
            BenchOptions.duration(sampleEvery),
            directories,
            options.timing());
    if (maxGrowth > 0) {
      load.requireGrowth();
    }
    ChurnRows rows = new ChurnRows(options.output());
    ChurnVerdict verdict = ChurnBench.run(load, options.access(), rows::show);
    rows.show(verdict);
    if (verdict.violations() > 0) {
      throw ErrorCode.CHECK_FAILED.exception(
          verdict.violations() + " violations, the first: " + verdict.firstViolation());
    }
    String growth = verdict.growthAbove(maxGrowth);
    if (!growth.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(growth);
    }
    return 0;
  }
}
