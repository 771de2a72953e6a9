package dev.trivet.chaos;

import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.ProgramFailures;
import dev.trivet.chaos.fault.FaultKind;
import dev.trivet.chaos.fault.Faults;
import dev.trivet.chaos.report.Series;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Repeats runs of {@link Chaos}, each on fresh nodes with the next seed, until every usual fault
 * kind has been injected with the given number of seeds. Rewrites the summary after each run.
 */
@Command(
    name = "trivet chaos soak",
    mixinStandardHelpOptions = true,
    description = "Inject every default kind of fault with several seeds, and write a summary.",
    footer = {
      "",
      "An interrupted soak resumes after the last run that has a report. Exit code 0 when all runs"
          + " passed, 7 otherwise."
    })
public final class LongRun implements Callable<Integer> {
  private static final int BROKEN = 7;

  /** Enough even if each fault takes its maximum time. */
  private static final Duration PER_FAULT = Duration.ofMinutes(4);

  @Option(
      names = "--seeds",
      paramLabel = "NUMBER",
      description = "The number of runs with each kind (${DEFAULT-VALUE}).")
  private int seeds = 5;

  @Option(
      names = "--first-seed",
      paramLabel = "NUMBER",
      description = "The first run's seed; later runs count up (${DEFAULT-VALUE}).")
  private long firstSeed = 1;

  @Option(
      names = "--faults-per-run",
      paramLabel = "NUMBER",
      description = "${DEFAULT-VALUE}: histories are judged, and data removed, often enough.")
  private int faultsPerRun = 14;

  @Option(
      names = "--include",
      split = ",",
      paramLabel = "NAME,...",
      description = "Kinds to add to the default ones.")
  private List<String> also = List.of();

  @Option(
      names = "--exclude",
      split = ",",
      paramLabel = "NAME,...",
      description = "Default kinds to leave out.")
  private List<String> without = List.of();

  @Option(names = "--pairs", description = "As of chaos.")
  private boolean arePairs;

  @Option(
      names = "--environment",
      paramLabel = "hosts|loopback|containers|auto",
      description = "As for 'trivet chaos run' (${DEFAULT-VALUE}).")
  private String environment = "auto";

  @Option(
      names = "--recovery-seconds",
      paramLabel = "SECONDS",
      description = "As for 'trivet chaos run' (${DEFAULT-VALUE}).")
  private long recoverySeconds = 90;

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      required = true,
      description = "Gets summary.md, and a directory with the report of each seed.")
  private Path directory = Path.of("");

  /** The command-line entry point. */
  public static void main(String[] arguments) {
    Descendants.endWithThisProcess();
    System.exit(
        new CommandLine(new LongRun())
            .setExecutionExceptionHandler(new ProgramFailures())
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<Path> reports = new ArrayList<>();
    Path summary = directory.resolve("summary.md");
    long seed = firstSeed;
    for (List<String> kinds : runs()) {
      Path place = directory.resolve(Long.toString(seed));
      Path report = ChaosProcess.report(place);
      if (!Series.isReport(report)) {
        run(place, seed, kinds);
      }
      reports.add(report);
      Files.writeString(summary, series(reports).markdown());
      seed++;
    }
    System.out.print(Files.readString(summary));
    boolean passed = reports.stream().allMatch(Series::isReport) && series(reports).passed();
    return passed ? 0 : BROKEN;
  }

  private static Series series(List<Path> reports) throws IOException {
    return Series.of(reports.stream().filter(Series::isReport).toList());
  }

  /** The faults of each run. Every round has all kinds, in a different order. */
  List<List<String>> runs() {
    if (seeds < 1 || faultsPerRun < 1) {
      throw new IllegalArgumentException("--seeds and --faults-per-run have to be 1 or more");
    }
    List<String> left = Faults.named(without).stream().map(FaultKind::name).toList();
    List<String> kinds =
        new ArrayList<>(
            Stream.concat(
                    Faults.usual().stream().filter(kind -> !left.contains(kind.name())),
                    Faults.named(also).stream())
                .map(FaultKind::name)
                .toList());
    Random random = new Random(firstSeed);
    List<List<String>> runs = new ArrayList<>();
    for (int round = 0; round < seeds; round++) {
      Collections.shuffle(kinds, random);
      int parts = Math.ceilDiv(kinds.size(), faultsPerRun);
      for (int part = 0; part < parts; part++) {
        int from = part * kinds.size() / parts;
        int to = (part + 1) * kinds.size() / parts;
        runs.add(List.copyOf(kinds.subList(from, to)));
      }
    }
    return runs;
  }

  private void run(Path place, long seed, List<String> kinds)
      throws IOException, InterruptedException {
    System.err.println("seed " + seed + ": " + String.join(",", kinds));
    // Removes the leftovers of an interrupted run.
    Directories.deleteTree(place);
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--seed", Long.toString(seed), "--seconds", "1"));
    arguments.addAll(List.of("--faults", String.join(",", kinds)));
    arguments.addAll(List.of("--environment", environment));
    arguments.addAll(List.of("--recovery-seconds", Long.toString(recoverySeconds)));
    if (arePairs) {
      arguments.add("--pairs");
    }
    ChaosProcess.Ended ended =
        new ChaosProcess(place, PER_FAULT.multipliedBy(kinds.size())).run(arguments);
    System.err.println("seed " + seed + ": " + ended.outcome() + ", " + ended.words());
    if (ended.passed()) {
      Directories.deleteTree(place.resolve("nodes"));
    }
  }
}
