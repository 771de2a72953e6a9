package dev.trivet.bench.apps;

import com.google.common.collect.Comparators;
import com.google.common.io.Closer;
import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import dev.trivet.bench.Workspace;
import dev.trivet.bench.apps.AppRow.Program;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.cli.AppBenchRow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Installs real programs on a file system and measures them. Wrong responses are counted and do not
 * end the run, so that file systems with weaker guarantees can be compared.
 */
public final class AppBench {
  /** Longer than the second for which file systems usually let the kernel cache a name. */
  private static final Duration READING_TIME = Duration.ofMillis(1500);

  private AppBench() {}

  /**
   * Runs the rows in a new subdirectory, and reports each as it ends.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a row is unknown or the mounts
   *     show different directories; LOCAL_IO if a program is missing or cannot be installed there
   */
  public static void run(AppLoad load, CostMeter meter, Consumer<AppBenchRow> report)
      throws InterruptedException {
    List<AppRow> rows = AppRow.select(load.rows());
    List<Program> programs = rows.stream().map(AppRow::program).distinct().toList();
    try (Closer closer = Closer.create()) {
      Packages.require(programs);
      // A wrong process or address fails now, and not after the installation.
      var _ = meter.start();
      Map<Program, Application> installed = install(load, programs, closer);
      if (load.warmUp().isPositive()) {
        for (AppRow row : rows.reversed()) {
          Application application = Objects.requireNonNull(installed.get(row.program()));
          Duration share = load.warmUp().dividedBy(rows.size());
          AppBenchRow result = measure(application, row, share, load.clients(), meter);
          if (result.getWrongResponses() > 0) {
            report.accept(result.toBuilder().setRow(row.label() + "-warm-up").build());
          }
        }
      }
      for (AppRow row : rows) {
        Application application = Objects.requireNonNull(installed.get(row.program()));
        report.accept(measure(application, row, load.duration(), load.clients(), meter));
      }
    } catch (IOException | UncheckedIOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot measure in " + load.mounts() + ": " + FileErrors.messageOf(e), e);
    }
  }

  private static Map<Program, Application> install(
      AppLoad load, List<Program> programs, Closer closer)
      throws IOException, InterruptedException {
    // Only this user may enter it, and with it reach the servers' sockets.
    Path scratch = Files.createTempDirectory("trivet-bench-");
    var _ = closer.register(new Workspace(scratch)::close);
    Path root = workspace(load.mounts().getFirst(), load, closer);
    List<Path> views = new Workspace(root).through(load.mounts());
    List<Path> roots =
        IntStream.range(0, AppLoad.REPLICAS).mapToObj(i -> views.get(i % views.size())).toList();
    Path database =
        programs.contains(Program.WORDPRESS) ? workspace(load.database(), load, closer) : root;
    Servers servers = closer.register(new Servers());
    Map<Program, Application> installed = new EnumMap<>(Program.class);
    for (Program program : programs) {
      String name = program.name().toLowerCase(Locale.ROOT);
      Replicas replicas =
          new Replicas(
              roots.stream().map(each -> each.resolve(name)).toList(),
              Files.createDirectory(scratch.resolve(name)));
      installed.put(
          program,
          switch (program) {
            case WIKI -> Wiki.install(replicas, servers, load.clients());
            case GIT -> GitRepository.create(replicas);
            case WORDPRESS -> WordPress.install(replicas, database, servers, load.clients());
          });
    }
    FileTrees.sync(root);
    return installed;
  }

  private static Path workspace(Path parent, AppLoad load, Closer closer) throws IOException {
    Workspace workspace = Workspace.in(parent.toRealPath());
    if (!load.keepsFiles()) {
      var _ = closer.register(workspace::close);
    }
    return workspace.path();
  }

  static AppBenchRow measure(
      Application application, AppRow row, Duration duration, int clients, CostMeter meter)
      throws IOException, InterruptedException {
    Histogram micros = new ConcurrentHistogram(3);
    AtomicLong wrong = new AtomicLong();
    AtomicReference<String> firstProblem = new AtomicReference<>("");
    Stopwatch.Step operation =
        (client, _) -> {
          if (row.isIdle()) {
            Thread.sleep(Comparators.min(READING_TIME, duration));
          }
          long began = System.nanoTime();
          try {
            application.operate(row, client);
          } catch (IOException e) {
            if (wrong.getAndIncrement() == 0) {
              firstProblem.set(FileErrors.messageOf(e).replaceAll("\\s+", " "));
            }
          }
          micros.recordValue(Math.ceilDiv(System.nanoTime() - began, 1000));
        };
    CostMeter.Reading start = meter.start();
    Rate rate = new Stopwatch(List.of()).during(duration, row.isSerial() ? 1 : clients, operation);
    long operations = micros.getTotalCount();
    double perSecond = row.isIdle() ? 1e6 / micros.getValueAtPercentile(50) : rate.perSecond();
    return meter
        .since(start, operations)
        .setRow(row.label())
        .setUnit(row.unit())
        .setValue(perSecond * (operations - wrong.get()) / operations)
        .setP50Ms(micros.getValueAtPercentile(50) / 1000.0)
        .setP99Ms(micros.getValueAtPercentile(99) / 1000.0)
        .setWrongResponses(wrong.get())
        .setFirstProblem(firstProblem.get())
        .build();
  }
}
