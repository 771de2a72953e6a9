package dev.trivet.bench.commands;

import dev.trivet.bench.mount.MountBench;
import dev.trivet.bench.mount.MountLoad;
import dev.trivet.bench.mount.Row;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.cli.MountBenchRow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "mount",
    description = "Measure the file system of a directory, of any type.",
    footer = "Example: trivet bench mount /mnt/data --rows seq-read,untar")
final class BenchMountCommand implements Callable<Integer> {
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "DIRECTORY", description = "Files go in a temporary subdirectory.")
  private Path directory = Path.of("");

  @Option(
      names = "--rows",
      split = ",",
      paramLabel = "ROW",
      description = "Only these rows, and those that they need.")
  private List<String> rows = new ArrayList<>();

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      defaultValue = "6",
      converter = Seconds.Fractional.class,
      description =
          "For each timed row; three times as long for pgbench, log-copy and log-checkpoint, and twelve times for pgbench-large (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      defaultValue = "512MiB",
      description = "Of the large file (default: ${DEFAULT-VALUE}).")
  private String size = "";

  @Option(
      names = "--files",
      paramLabel = "N",
      defaultValue = "2000",
      description = "In the tree or the large directory (default: ${DEFAULT-VALUE}).")
  private int files;

  @Option(
      names = "--drop-caches",
      description = "Drop the whole machine's page cache before each cold row (root).")
  private boolean dropsCaches;

  @Option(
      names = "--scale",
      description =
          "Measure a large file and a large directory at a tenth of --size and --files, then at full size.")
  private boolean scales;

  @Option(
      names = "--pids",
      split = ",",
      paramLabel = "PID",
      description = "Local processes, such as the mount and the nodes, whose CPU time to report.")
  private List<Long> pids = List.of();

  private final Map<String, Double> firstValues = new HashMap<>();
  private final List<String> failed = new ArrayList<>();

  @Override
  public Integer call() throws InterruptedException {
    Set<Row> chosen = rows.stream().map(Row::parse).collect(Collectors.toSet());
    MountBench.run(
        new MountLoad(
            directory,
            chosen.isEmpty() ? (scales ? Row.SCALING : Row.STANDARD) : chosen,
            Duration.ofMillis((long) (seconds * 1000)),
            ByteSize.parse(size) >> 20,
            files,
            dropsCaches,
            scales,
            pids),
        this::show);
    if (!failed.isEmpty()) {
      throw ErrorCode.LOCAL_IO.exception("these rows failed: " + String.join(", ", failed));
    }
    return 0;
  }

  private void show(MountBenchRow row) {
    if (row.hasFailed()) {
      failed.add(row.getRow());
    }
    output.show(
        () -> row,
        () -> List.of(row.hasValue() ? String.format(Locale.ROOT, "%.1f", row.getValue()) : "-"),
        () -> output.line(line(row)));
  }

  private String line(MountBenchRow row) {
    if (!row.hasValue()) {
      String reason =
          row.hasFailed() ? "failed: " + row.getFailed() : "skipped: " + row.getSkipped();
      return String.format(Locale.ROOT, "%-18s %s", row.getRow(), reason);
    }
    List<String> notes = new ArrayList<>();
    if (row.hasServerCpuUsPerOp()) {
      notes.add(
          String.format(
              Locale.ROOT, "%8.3f ms of CPU time each", row.getServerCpuUsPerOp() / 1000));
    }
    if (row.hasCommitP50Ms()) {
      notes.add(
          String.format(
              Locale.ROOT,
              "commits: p50 %.2f ms, p99 %.2f ms",
              row.getCommitP50Ms(),
              row.getCommitP99Ms()));
    }
    Double first = firstValues.putIfAbsent(row.getRow(), row.getValue());
    if (scales) {
      notes.add(
          first == null
              ? "at a tenth"
              : String.format(
                  Locale.ROOT, "%.2f times the rate at a tenth", row.getValue() / first));
    }
    if (row.getMayBeCached()) {
      notes.add("partly cached without --drop-caches");
    }
    return String.format(
            Locale.ROOT,
            "%-18s %,12.1f %-10s %s",
            row.getRow(),
            row.getValue(),
            row.getUnit(),
            String.join("; ", notes))
        .stripTrailing();
  }
}
