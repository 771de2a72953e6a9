package dev.trivet.chaos.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterables;
import dev.trivet.chaos.schedule.mounts.Scenario;
import dev.trivet.files.threads.LockOrder;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs scenarios under controlled schedules, in a JVM of their own. */
public final class Schedules {
  /** A run takes well under a second. It hangs if a thread blocks in a class without control. */
  private static final long MAX_SILENT_MINUTES = 3;

  /**
   * One run.
   *
   * @param fingerprint a hash of its switches of threads
   * @param detail the simple name of the failure's class, or the situations that were reached
   */
  public record Schedule(Scenario scenario, long seed, String fingerprint, String detail) {
    public Set<String> reached() {
      return Set.copyOf(Arrays.asList(detail.split(",")));
    }
  }

  /**
   * The runs of one JVM.
   *
   * @param failed the first run that failed, after which none followed
   * @param output all else that was printed, such as the failure and the threads' stacks
   */
  public record Result(List<Schedule> passed, @Nullable Schedule failed, String output) {}

  private final Path directory;
  private final List<Path> classes;
  private final boolean hasAssertions;

  private Schedules(Path directory, List<Path> classes, boolean hasAssertions) {
    this.directory = directory;
    this.classes = classes;
    this.hasAssertions = hasAssertions;
  }

  /** Instruments the classes into an empty directory, which takes some seconds. */
  public static Schedules in(Path directory) throws IOException {
    InstrumentedJdk.writeTo(directory.resolve("java.base"));
    ControlledClasses.writeTo(directory.resolve("classes"));
    return new Schedules(directory, List.of(directory.resolve("classes")), true);
  }

  /** With other code for a class, which is then controlled as those of {@code client/files} are. */
  public Schedules replacing(String className, byte[] code) throws IOException {
    Path edited = Files.createTempDirectory(directory, "edited");
    String name = className.replace('.', '/');
    ClassFiles.write(edited, name, ControlledClasses.preemptible(name, code));
    return new Schedules(
        directory, Stream.concat(Stream.of(edited), classes.stream()).toList(), hasAssertions);
  }

  /** Leaves it to the scenarios' checks and to Fray to notice a bug. */
  public Schedules withoutAssertions() {
    return new Schedules(directory, classes, false);
  }

  /** Runs each scenario with consecutive seeds, until a run fails. */
  public Result run(long firstSeed, int seeds, Scenario... scenarios)
      throws IOException, InterruptedException {
    List<String> command = java();
    command.add(Files.createTempDirectory(directory, "report").toString());
    command.addAll(List.of(Long.toString(firstSeed), Integer.toString(seeds)));
    Arrays.stream(scenarios).map(Scenario::name).forEach(command::add);
    Path log = Files.createTempFile(directory, "output", ".txt");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      long seenBytes = 0;
      while (!process.waitFor(MAX_SILENT_MINUTES, TimeUnit.MINUTES)) {
        if (Files.size(log) == seenBytes) {
          throw hang(process, log);
        }
        seenBytes = Files.size(log);
      }
    } finally {
      process.destroyForcibly();
    }
    Result result = parse(log);
    if (result.failed() == null && result.passed().size() != seeds * scenarios.length) {
      throw new AssertionError("the JVM ended early:\n" + result.output());
    }
    return result;
  }

  /** A hang may not recur with its seed, so the error has the threads' stacks. */
  private static AssertionError hang(Process process, Path log) throws IOException {
    String jstack = Path.of(System.getProperty("java.home"), "bin", "jstack").toString();
    Process dump =
        new ProcessBuilder(jstack, Long.toString(process.pid())).redirectErrorStream(true).start();
    Result result = parse(log);
    return new AssertionError(
        "the run after %s hangs:%n%s%s"
            .formatted(
                Iterables.getLast(result.passed(), null),
                result.output(),
                dump.inputReader().readAllAsString()));
  }

  private List<String> java() {
    List<String> path = new ArrayList<>(classes.stream().map(Path::toString).toList());
    path.add(System.getProperty("java.class.path"));
    return new ArrayList<>(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--patch-module=java.base=" + directory.resolve("java.base"),
            "--add-exports=java.base/org.pastalab.fray.runtime=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            (hasAssertions ? "-ea" : "-da") + ":dev.trivet...",
            // Fray takes a condition's lock on any thread, which would look like a violation.
            "-da:" + LockOrder.class.getName(),
            // Limits of the file system follow from the heap's size.
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Djava.io.tmpdir=" + directory,
            "-cp",
            String.join(File.pathSeparator, path),
            ScheduleRunner.class.getName()));
  }

  private static Result parse(Path log) throws IOException {
    List<Schedule> passed = new ArrayList<>();
    Schedule failed = null;
    StringBuilder output = new StringBuilder();
    try (BufferedReader lines = Files.newBufferedReader(log, UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = line.split(" ", 5);
        if (words[0].equals(ScheduleRunner.PASSED)) {
          passed.add(schedule(words));
          // What a run that passed has logged is of no interest.
          output.setLength(0);
        } else if (words[0].equals(ScheduleRunner.FAILED)) {
          failed = schedule(words);
        } else {
          output.append(line).append('\n');
        }
      }
    }
    return new Result(passed, failed, output.toString());
  }

  private static Schedule schedule(String[] words) {
    return new Schedule(Scenario.valueOf(words[1]), Long.parseLong(words[2]), words[3], words[4]);
  }
}
