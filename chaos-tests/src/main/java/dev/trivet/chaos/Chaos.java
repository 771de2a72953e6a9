package dev.trivet.chaos;

import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.ProgramFailures;
import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.fault.FaultKind;
import dev.trivet.chaos.fault.Faults;
import dev.trivet.chaos.fault.Schedule;
import dev.trivet.chaos.report.HtmlReport;
import dev.trivet.chaos.report.JsonReport;
import dev.trivet.chaos.report.Run;
import dev.trivet.chaos.workload.HistoryWorkload;
import dev.trivet.chaos.workload.Registers;
import dev.trivet.common.CheckedJvms;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Starts nodes, runs workloads, injects faults one after another, and checks the responses. */
@Command(
    name = "trivet chaos run",
    mixinStandardHelpOptions = true,
    description = "Inject faults into a cluster under load and check what its clients observed.",
    footer = {
      "",
      "The same seed gives the same faults in the same order. Exit code 0 when every check"
          + " passed and every fault had a visible effect, 7 otherwise.",
      "--list shows the faults, and why some cannot be injected here."
    })
public final class Chaos implements Callable<Integer> {
  private static final int BROKEN = 7;
  private static final long USUAL_SECONDS = 60;
  private static final int SHORT_SESSION_SECONDS = 8;
  private static final String ALL = "all";
  private static final String RANDOM = "random";

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description = "Seed of the fault schedule and the clients (default: random, and printed).")
  private long seed = System.nanoTime() & 0xffff_ffffL;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      description =
          "How long to inject faults; each selected fault comes at least once"
              + " (60; with --inject-bug no longer than that).")
  private @Nullable Long seconds;

  @Option(
      names = "--faults",
      paramLabel = "NAME,...|all|random",
      split = ",",
      description =
          "Faults, in this order; all: each, shuffled; random: any (all; with --inject-bug those that"
              + " find it); others may be named beside all and random.")
  private List<String> faults = List.of();

  @Option(
      names = "--pairs",
      description =
          "Two faults at once wherever they may meet: one of the network, one of nodes or disks.")
  private boolean arePairs;

  @Option(
      names = "--workloads",
      paramLabel = "NAME,...|all",
      split = ",",
      description = "Client workloads (all; with --inject-bug those that detect the bug).")
  private List<String> workloads = List.of();

  @Option(
      names = "--inject-bug",
      paramLabel = "NAME",
      description =
          "Start the nodes with a deliberate bug, which the run must find. See"
              + " docs/design/chaos-testing.md.")
  private @Nullable String plantName;

  @Option(
      names = "--recovery-seconds",
      paramLabel = "SECONDS",
      description = "How long all nodes may take to serve after a fault (${DEFAULT-VALUE}).")
  private long recoverySeconds = 60;

  @Option(
      names = "--serializable-reads",
      description =
          "Use serializable reads in the register workload. They may be stale, so the run is"
              + " expected to fail.")
  private boolean isSerializable;

  @Option(
      names = "--no-log-check",
      description = "Do not fail on unexpected warnings and errors in the nodes' logs.")
  private boolean areLogsUnjudged;

  @Option(
      names = "--require-journal",
      description =
          "Fail unless the databases' mounts use the journal, and it is replayed after they crash.")
  private boolean isJournalRequired;

  @Option(
      names = "--short-sessions",
      description =
          "Give the databases' mounts a session TTL of "
              + SHORT_SESSION_SECONDS
              + " s, so that they recover sooner.")
  private boolean areSessionsShort;

  @Option(names = "--list", description = "List the faults and exit.")
  private boolean isList;

  /** The output formats of a run's result. */
  private enum Form {
    text,
    json
  }

  @Option(
      names = {"-o", "--output"},
      description = "Format of the result: ${COMPLETION-CANDIDATES} (${DEFAULT-VALUE}).")
  private Form form = Form.text;

  @Option(names = "--report", paramLabel = "FILE", description = "Write an HTML report of the run.")
  private @Nullable Path report;

  @CommandLine.Spec
  private CommandLine.Model.CommandSpec command = CommandLine.Model.CommandSpec.create();

  @CommandLine.Mixin private final EnvironmentOptions environmentOptions = new EnvironmentOptions();

  public static void main(String[] arguments) {
    Descendants.endWithThisProcess();
    System.exit(
        new CommandLine(new Chaos())
            .setExecutionExceptionHandler(new ProgramFailures())
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (environmentOptions.needsHosts()) {
      return environmentOptions.runInHosts(
          command.commandLine().getParseResult().originalArgs(), seed);
    }
    boolean isLitter = isList && !Files.exists(environmentOptions.folder());
    String inherited = System.getProperty(CheckedJvms.PROPERTY, "");
    // A planted bug is for the checkers to find.
    System.setProperty(
        CheckedJvms.PROPERTY, plantName == null ? assertionReports().toString() : "");
    try {
      return here();
    } finally {
      System.setProperty(CheckedJvms.PROPERTY, inherited);
      if (isLitter) {
        Directories.deleteTree(environmentOptions.folder());
      }
    }
  }

  private Path assertionReports() {
    return environmentOptions.folder().resolve("assertions");
  }

  private int here() throws IOException, InterruptedException {
    List<String> flags = List.of();
    if (plantName != null) {
      Planting.Planted planted = Planting.here().plant(plantName, environmentOptions.folder());
      flags = planted.flags();
      faults = faults.isEmpty() ? planted.faults() : faults;
      workloads = workloads.isEmpty() ? planted.workloads() : workloads;
    }
    List<FaultKind> wanted = wanted();
    Files.createDirectories(assertionReports());
    try (Environment environment = environmentOptions.open(flags)) {
      List<FaultKind> possible = new ArrayList<>();
      List<ChaosReport.LeftOut> leftOut = new ArrayList<>();
      for (FaultKind kind : wanted) {
        String obstacle = environment.obstacle(kind.needs());
        if (obstacle.isEmpty()) {
          possible.add(kind);
        } else {
          leftOut.add(new ChaosReport.LeftOut(kind.name(), obstacle));
        }
      }
      if (isList) {
        list(possible, leftOut);
        return 0;
      }
      if (isJournalRequired && environment.lacking().containsKey(Capability.PROCESSES)) {
        throw new IllegalArgumentException(
            "--require-journal needs the environment hosts or loopback");
      }
      leftOut.forEach(left -> System.err.println("not covered: " + left));
      ChaosReport result = run(environment, possible, leftOut);
      Run whole = RunSummary.of(result, commandLine());
      switch (form) {
        case text -> result.print(System.out);
        case json -> System.out.println(JsonReport.of(whole));
      }
      if (report != null) {
        Files.writeString(report, HtmlReport.of(whole));
      }
      return result.passed() ? 0 : BROKEN;
    }
  }

  private ChaosReport run(
      Environment environment, List<FaultKind> possible, List<ChaosReport.LeftOut> leftOut)
      throws IOException, InterruptedException {
    System.err.printf(
        "seed %d, environment %s, folder %s%s%n",
        seed,
        environment.name(),
        environmentOptions.folder(),
        plantName == null ? "" : ", with a planted bug: " + plantName);
    Schedule schedule = new Schedule(possible, order(), arePairs, seed);
    int least = faults.contains(RANDOM) ? 1 : possible.size();
    List<HistoryWorkload> chosen =
        Workloads.named(
            workloads.isEmpty() ? List.of(ALL) : workloads,
            environment,
            seed,
            reads(),
            areSessionsShort
                ? List.of("-Dtrivet.session-seconds=" + SHORT_SESSION_SECONDS)
                : List.of(),
            environmentOptions.folder());
    try {
      return new ChaosRun(
              environment,
              chosen,
              schedule,
              new ChaosRun.Limits(
                  Duration.ofSeconds(length()),
                  least,
                  Duration.ofSeconds(recoverySeconds),
                  !areLogsUnjudged,
                  isJournalRequired))
          .run(seed, leftOut);
    } finally {
      for (HistoryWorkload workload : chosen.reversed()) {
        workload.close();
      }
    }
  }

  private Registers.Reads reads() {
    return isSerializable ? Registers.Reads.SERIALIZABLE : Registers.Reads.LINEARIZABLE;
  }

  /** The command that repeats this run: its arguments, plus the seed if that was random. */
  private String commandLine() {
    List<String> arguments = command.commandLine().getParseResult().originalArgs();
    String given = "./trivet chaos " + String.join(" ", arguments);
    return arguments.stream().anyMatch(argument -> argument.startsWith("--seed"))
        ? given
        : given + " --seed " + seed;
  }

  private long length() {
    return seconds != null ? seconds : plantName == null ? USUAL_SECONDS : 0;
  }

  private Schedule.Order order() {
    return faults.contains(RANDOM)
        ? Schedule.Order.RANDOM
        : areAll() ? Schedule.Order.SHUFFLED : Schedule.Order.AS_NAMED;
  }

  private boolean areAll() {
    return faults.isEmpty() || faults.contains(ALL);
  }

  private List<FaultKind> wanted() {
    return isList ? Faults.all() : wanted(faults.isEmpty() ? List.of(ALL) : faults);
  }

  /**
   * The fault kinds for these names, as often as they are named. {@code all} and {@code random}
   * stand for the usual kinds. Others may be named in addition, and then each kind occurs once.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  static List<FaultKind> wanted(List<String> names) {
    List<String> others =
        names.stream().filter(name -> !name.equals(ALL) && !name.equals(RANDOM)).toList();
    List<FaultKind> named = Faults.named(others);
    if (others.size() == names.size()) {
      return named;
    }
    Map<String, FaultKind> each = new LinkedHashMap<>();
    Stream.concat(Faults.usual().stream(), named.stream())
        .forEach(kind -> each.putIfAbsent(kind.name(), kind));
    return List.copyOf(each.values());
  }

  private static void list(List<FaultKind> possible, List<ChaosReport.LeftOut> leftOut) {
    for (FaultKind kind : possible) {
      System.out.printf(
          "%-22s %s%s%n", kind.name(), kind.what(), kind.isUsual() ? "" : " (only when named)");
    }
    leftOut.forEach(left -> System.out.printf("%-22s not here: %s%n", left.fault(), left.why()));
  }
}
