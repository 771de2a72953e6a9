package dev.trivet.bench.commands;

import dev.trivet.bench.site.SiteBench;
import dev.trivet.bench.site.SiteLoad;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import dev.trivet.proto.cli.SiteBenchRow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "site",
    description = "Measure a shared file system as the replicas of a PHP site use it.",
    footer = "Example: trivet bench site /mnt/a /mnt/b /mnt/c --rows mixed")
final class BenchSiteCommand implements Callable<Integer> {
  @Mixin private final Output output = new Output();

  @Parameters(
      paramLabel = "DIRECTORY",
      arity = "1..*",
      description = "One mount for each replica. Files go in a temporary subdirectory.")
  private List<Path> mounts = List.of();

  @Option(
      names = "--rows",
      split = ",",
      paramLabel = "ROW",
      description = "Only these of mixed, page, upload, session and error-log.")
  private List<String> rows = List.of();

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "6",
      converter = Seconds.Fractional.class,
      description = "For each row (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      defaultValue = "15",
      converter = Seconds.Fractional.class,
      description = "First run the rows for this long in total (default: ${DEFAULT-VALUE}).")
  private double warmUpSeconds;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "6",
      description = "Requests at a time, on all replicas together (default: ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--pids",
      split = ",",
      paramLabel = "PID",
      description = "Local processes, such as the mounts and the nodes, whose CPU time to report.")
  private List<Long> pids = List.of();

  @Override
  public Integer call() throws InterruptedException {
    Duration warmUp = Duration.ofMillis((long) (warmUpSeconds * 1000));
    Duration duration = Duration.ofMillis((long) (seconds * 1000));
    SiteBench.run(
        new SiteLoad(mounts, rows, warmUp, duration, clients, pids),
        row ->
            output.show(
                () -> row,
                () -> List.of(String.format(Locale.ROOT, "%.1f", row.getRequestsPerSecond())),
                () -> print(row)));
    return 0;
  }

  private void print(SiteBenchRow row) {
    String cpu =
        String.format(Locale.ROOT, "%8.3f ms of CPU time each; ", row.getServerCpuUsPerOp() / 1000);
    output.line(
        String.format(
            Locale.ROOT,
            "%-10s %,10.1f requests/s  %sp50 %.2f ms, p99 %.2f ms; %d wrong reads, %d failed requests",
            row.getRow(),
            row.getRequestsPerSecond(),
            row.hasServerCpuUsPerOp() ? cpu : "",
            row.getP50Ms(),
            row.getP99Ms(),
            row.getWrongReads(),
            row.getFailedRequests()));
    if (!row.getFirstProblem().isEmpty()) {
      output.line("  first problem: " + row.getFirstProblem());
    }
  }
}
