package dev.trivet.chaos.planted;

import dev.trivet.chaos.Chaos;
import dev.trivet.chaos.ChaosProcess;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.ProgramFailures;
import dev.trivet.chaos.plant.Plant;
import dev.trivet.chaos.plant.Plants;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs {@link Chaos} on nodes with planted bugs, one after the other: each has to be found. */
@Command(
    name = "trivet chaos mutants",
    mixinStandardHelpOptions = true,
    description = "Give nodes a bug on purpose, and see whether a chaos run finds it.",
    footer = {
      "",
      "Exit code 0 when each was found within five minutes and the promise was named that it"
          + " breaks, 7 otherwise."
    })
public final class Planted implements Callable<Integer> {
  /** A bug has to be found by then. */
  private static final Duration LIMIT = Duration.ofMinutes(5);

  /** The faults of all bugs one after the other. */
  private static final Duration LIMIT_OF_NONE = Duration.ofMinutes(20);

  private static final int MISSED = 7;

  /** A run with the faults and workloads of all bugs, on unmodified nodes. */
  private static final String NONE = "none";

  private static final String ROW = "%-22s %-7s %6s  %6s  %s%n";

  @Parameters(
      arity = "0..*",
      paramLabel = "NAME",
      description =
          "Bugs (all of them); none: nodes as they are, under the faults and workloads of all, have"
              + " to keep every promise.")
  private List<String> names = List.of();

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description =
          "Of the first run for each bug; the next ones, while there is time, count up"
              + " (${DEFAULT-VALUE}).")
  private long seed = 1;

  @Option(
      names = "--environment",
      paramLabel = "hosts|loopback|auto",
      description = "As for 'trivet chaos run' (${DEFAULT-VALUE}).")
  private String environment = "auto";

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description = "Where data and reports go; must not have any (${DEFAULT-VALUE}).")
  private Path directory = Path.of("planted-data");

  /**
   * The result of the runs for one bug.
   *
   * @param isRight whether it is the expected result
   * @param seconds all of them took
   * @param seed of the last
   * @param words the guarantees that it reported, or what went wrong
   */
  private record Trial(String name, boolean isRight, long seconds, long seed, String words) {}

  public static void main(String[] arguments) {
    Descendants.endWithThisProcess();
    System.exit(
        new CommandLine(new Planted())
            .setExecutionExceptionHandler(new ProgramFailures())
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> wanted = names.isEmpty() ? Plants.all().stream().map(Plant::name).toList() : names;
    // Validate all names before the first slow run.
    wanted.stream().filter(name -> !name.equals(NONE)).forEach(Plants::named);
    Files.createDirectories(directory);
    List<Trial> trials = new ArrayList<>();
    for (String name : wanted) {
      trials.add(name.equals(NONE) ? runNone() : run(Plants.named(name)));
      System.err.print(row(trials.getLast()));
    }
    System.out.printf(ROW, "bug", "", "after", "seed", "promise");
    trials.forEach(trial -> System.out.print(row(trial)));
    return trials.stream().allMatch(Trial::isRight) ? 0 : MISSED;
  }

  private String row(Trial trial) {
    String verdict =
        trial.name().equals(NONE)
            ? trial.isRight() ? "kept" : "BROKEN"
            : trial.isRight() ? "found" : "MISSED";
    return ROW.formatted(
        trial.name(), verdict, trial.seconds() + " s", trial.seed(), trial.words());
  }

  /**
   * Repeats until the bug is found, because some only show when a fault hits at the right moment.
   */
  private Trial run(Plant plant) throws IOException, InterruptedException {
    List<String> arguments = List.of("--inject-bug", plant.name());
    long seconds = 0;
    for (long next = seed; ; next++) {
      Duration left = LIMIT.minusSeconds(seconds);
      ChaosProcess.Ended ended = chaos(plant.name() + "-" + next, next, left, arguments);
      seconds += ended.seconds();
      Set<String> named = new TreeSet<>(ended.promises());
      named.retainAll(plant.hunt().promises());
      if (ended.isBroken() && !named.isEmpty()) {
        return new Trial(plant.name(), true, seconds, next, String.join("; ", named));
      }
      if (!ended.passed() || seconds + ended.seconds() > LIMIT.toSeconds()) {
        return new Trial(plant.name(), false, seconds, next, ended.words());
      }
    }
  }

  private Trial runNone() throws IOException, InterruptedException {
    ChaosProcess.Ended ended =
        chaos(
            NONE,
            seed,
            LIMIT_OF_NONE,
            List.of(
                "--faults",
                ofAll(Plant.Hunt::faults),
                "--workloads",
                ofAll(Plant.Hunt::workloads),
                "--seconds",
                "0"));
    return new Trial(NONE, ended.passed(), ended.seconds(), seed, ended.words());
  }

  private static String ofAll(Function<Plant.Hunt, List<String>> part) {
    return String.join(
        ",",
        Plants.all().stream()
            .flatMap(plant -> part.apply(plant.hunt()).stream())
            .distinct()
            .toList());
  }

  private ChaosProcess.Ended chaos(
      String runDirectory, long runSeed, Duration limit, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(arguments);
    all.addAll(List.of("--seed", Long.toString(runSeed), "--environment", environment));
    return new ChaosProcess(directory.resolve(runDirectory), limit).run(all);
  }
}
