package dev.trivet.chaos;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.check.Vacuity;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.ProgramFailures;
import dev.trivet.chaos.fault.Evidence;
import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.report.HtmlReport;
import dev.trivet.chaos.week.Plan;
import dev.trivet.chaos.week.Step;
import dev.trivet.chaos.week.Week;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options and the report of {@code chaos-tests/swarm/week}, which starts the lab for it. */
@Command(
    name = "chaos-tests/swarm/week",
    mixinStandardHelpOptions = true,
    description =
        "Install Trivet on the swarm lab, and run a seeded sequence of operations and faults.",
    footer = {"", "Exit code 0 if all invariants held, 7 otherwise."})
public final class WeekCommand implements Callable<Integer> {
  private static final int BROKEN = 7;

  /** A prefix of each invariant's checker. */
  private static final List<String> INVARIANTS =
      List.of("writes", "writers", "own data", "versions", "replacements", "convergence", "status");

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description = "Selects the steps (default: the time).")
  private long seed = Instant.now().getEpochSecond();

  @Option(names = "--steps", paramLabel = "NUMBER", description = "How many (${DEFAULT-VALUE}).")
  private int count = 40;

  @Option(
      names = "--replay",
      paramLabel = "FILE",
      description = "Run the steps of this file instead.")
  private @Nullable Path replay;

  @Option(
      names = "--planted",
      description = "Plant a fault for each invariant, and pass only if all are found.")
  private boolean isPlanted;

  @Option(names = "--list", description = "Only print the steps.")
  private boolean onlyLists;

  @Option(
      names = "--converge-seconds",
      paramLabel = "SECONDS",
      description = "How long everything may take to settle (${DEFAULT-VALUE}).")
  private long convergeSeconds = 300;

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description = "A new directory for the report and the records (default: below /var/tmp).")
  private @Nullable Path directory;

  @Option(
      names = "--image",
      paramLabel = "NAME",
      description = "Trivet's image, if IMAGE_ARCHIVE has another than this version's.")
  private String image = "";

  @Option(names = "--app-image", hidden = true)
  private String appImage = "";

  @Option(names = "--lab", hidden = true)
  private Path lab = Path.of("");

  /** The command-line entry point. */
  public static void main(String[] arguments) {
    Descendants.endWithThisProcess();
    System.exit(
        new CommandLine(new WeekCommand())
            .setOverwrittenOptionsAllowed(true)
            .setExecutionExceptionHandler(new ProgramFailures())
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException {
    List<Step> steps = steps();
    List<String> lines = steps.stream().map(Step::toString).toList();
    if (onlyLists) {
      lines.forEach(System.out::println);
      return 0;
    }
    Path work = workDirectory();
    Path stepsFile = Files.write(work.resolve("steps"), lines);
    System.out.println(
        (isPlanted || replay != null ? "" : "seed " + seed + "; ")
            + "the files of this run are in "
            + work);
    Week.Settings settings =
        new Week.Settings(lab, work, image, appImage, Duration.ofSeconds(convergeSeconds));
    Week.Report week = new Week(settings, System.out, InstantSource.system()).run(steps);
    ChaosReport report = convert(week);
    String again = "chaos-tests/swarm/week --replay " + stepsFile;
    Files.write(work.resolve("commands"), week.transcript());
    Files.writeString(work.resolve("report.html"), HtmlReport.of(RunSummary.of(report, again)));
    if (!report.passed() && !isPlanted) {
      week.transcript().forEach(System.out::println);
      System.out.println("To run it again, with fewer lines if you like: " + again);
    }
    report.print(System.out);
    return (isPlanted ? foundAllPlants(week.judgements()) : report.passed()) ? 0 : BROKEN;
  }

  private List<Step> steps() throws IOException {
    if (replay != null && !Files.isReadable(replay)) {
      throw new IllegalArgumentException("cannot read " + replay);
    }
    if (count < 0) {
      throw new IllegalArgumentException("--steps must not be negative");
    }
    if (isPlanted) {
      return Week.plantedSteps();
    }
    return replay == null ? Plan.of(seed, count) : Step.parseAll(Files.readAllLines(replay));
  }

  /** Its path is part of the servers' commands and stack files. */
  private Path workDirectory() throws IOException {
    if (directory == null) {
      return Files.createTempDirectory(Path.of("/var/tmp"), "trivet-week-");
    }
    if (Files.exists(directory) || !directory.toString().matches("/[\\w./-]+")) {
      throw new IllegalArgumentException(
          "--work-dir must be a new directory, by an absolute path without spaces");
    }
    return Files.createDirectories(directory);
  }

  private static boolean foundAllPlants(List<Judgement> judgements) {
    List<String> missed =
        INVARIANTS.stream()
            .filter(name ->
                judgements.stream()
                    .noneMatch(each ->
                        each.checker().startsWith(name) && each.outcome() == Outcome.BROKEN))
            .toList();
    System.out.println(
        missed.isEmpty()
            ? "every planted fault was found"
            : "these checks missed their fault: " + missed);
    return missed.isEmpty();
  }

  private ChaosReport convert(Week.Report week) {
    List<ChaosReport.Step> steps = new ArrayList<>();
    for (Week.Done done : week.steps()) {
      steps.add(
          new ChaosReport.Step(
              steps.size() + 1,
              List.of(done.step().toString()),
              List.of(),
              new Evidence(true, "its commands ran"),
              done.beginNanos(),
              done.endNanos(),
              done.settleMillis(),
              0,
              ""));
    }
    List<ChaosReport.Work> works =
        week.histories().entrySet().stream()
            .map(entry -> work(entry.getKey(), entry.getValue()))
            .toList();
    return new ChaosReport(
        seed,
        "swarm lab, " + image,
        Stream.of(1, 2, 3).map(number -> "n" + number).toList(),
        steps,
        List.of(
            new ChaosReport.LeftOut(
                "clock",
                "only Trivet's programs see the step, because the servers share a kernel")),
        works,
        week.judgements(),
        new ChaosReport.Span(
            week.begin(),
            TimeUnit.MILLISECONDS.toNanos(week.begin().toEpochMilli()),
            Duration.between(week.begin(), Instant.now())));
  }

  private static ChaosReport.Work work(String name, List<? extends Operation<?, ?>> operations) {
    long answered =
        operations.stream().filter(each -> each.result() instanceof Result.Answered<?>).count();
    return new ChaosReport.Work(
        new Vacuity.Effort(name, answered, 0, operations.size() - answered, 0, 0), operations);
  }
}
