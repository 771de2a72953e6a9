package dev.trivet.bench.commands;

import static java.util.stream.Collectors.joining;

import dev.trivet.bench.apps.AppBench;
import dev.trivet.bench.apps.AppLoad;
import dev.trivet.bench.apps.CostMeter;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.cli.AppBenchRow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "apps",
    description =
        "Measure a file system with three replicas of DokuWiki and WordPress, and with Git. Needs root and Debian's packages of them.",
    footer = "Example: trivet bench apps /mnt/a /mnt/b /mnt/c --rows wiki")
final class BenchAppsCommand implements Callable<Integer> {
  @Mixin private final Output output = new Output();

  @Parameters(
      paramLabel = "DIRECTORY",
      arity = "1..*",
      description = "Up to three mounts of one file system. Files go in a temporary subdirectory.")
  private List<Path> mounts = List.of();

  @Option(
      names = "--rows",
      split = ",",
      paramLabel = "ROW",
      description =
          "Only these of wiki-idle-view, wiki-idle-edit, wiki-view, wiki-first-visit, wiki-edit, wiki-mixed, git-push, wordpress-page, wordpress-upload and wordpress-plugin; or all of wiki or wordpress.")
  private List<String> rows = List.of();

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "10",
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
      description = "Visitors at a time, on all replicas together (default: ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--database-dir",
      paramLabel = "DIRECTORY",
      description = "Where MariaDB keeps WordPress's tables (default: the first mount).")
  private @Nullable Path database;

  @Option(names = "--keep-files", description = "Do not remove the programs' files afterwards.")
  private boolean keepsFiles;

  @Option(
      names = "--pids",
      split = ",",
      paramLabel = "PID",
      description = "The local processes of the servers, whose CPU time to report.")
  private List<Long> pids = List.of();

  @Option(
      names = "--mount-pids",
      split = ",",
      paramLabel = "PID",
      description = "The same for the mounts.")
  private List<Long> mountPids = List.of();

  @Option(
      names = "--metrics-from",
      split = ",",
      paramLabel = "HOST:PORT",
      description =
          "Trivet's nodes and mounts, without TLS, whose Raft entries and requests to report.")
  private List<String> metrics = List.of();

  private final List<String> wrongRows = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    AppBench.run(
        new AppLoad(
            mounts,
            database == null ? mounts.getFirst() : database,
            rows,
            Duration.ofMillis((long) (warmUpSeconds * 1000)),
            Duration.ofMillis((long) (seconds * 1000)),
            clients,
            keepsFiles),
        new CostMeter(pids, mountPids, metrics),
        this::show);
    if (!wrongRows.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "these rows had wrong responses: " + String.join(", ", wrongRows));
    }
    return 0;
  }

  private void show(AppBenchRow row) {
    if (row.getWrongResponses() > 0) {
      wrongRows.add(row.getRow());
    }
    output.show(
        () -> row,
        () -> List.of(String.format(Locale.ROOT, "%.1f", row.getValue())),
        () -> lines(row).forEach(output::line));
  }

  /** The lines of a row, which chaos-tests/compare-gluster.awk reads. */
  static List<String> lines(AppBenchRow row) {
    String cpu =
        String.format(Locale.ROOT, "%8.3f ms of CPU time each; ", row.getServerCpuUsPerOp() / 1000);
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            Locale.ROOT,
            "%-17s %,8.2f %-10s %sp50 %.1f ms, p99 %.1f ms; %d wrong responses",
            row.getRow(),
            row.getValue(),
            row.getUnit(),
            row.hasServerCpuUsPerOp() ? cpu : "",
            row.getP50Ms(),
            row.getP99Ms(),
            row.getWrongResponses()));
    row.getCostsList().forEach(cost -> lines.add(line(cost)));
    if (!row.getFirstProblem().isEmpty()) {
      lines.add("  first problem: " + row.getFirstProblem());
    }
    return lines;
  }

  private static String line(AppBenchRow.Cost cost) {
    String parts =
        cost.getPartsMap().entrySet().stream()
            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
            .map(part -> String.format(Locale.ROOT, "%s %.2f", part.getKey(), part.getValue()))
            .collect(joining(", "));
    return String.format(
        Locale.ROOT,
        "  each: %10.2f %s%s",
        cost.getPerOp(),
        cost.getName(),
        parts.isEmpty() ? "" : " (" + parts + ")");
  }
}
