package dev.trivet.chaos;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.report.Series;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A run of {@link Chaos} in a separate process, as from the command line. Its output is in its
 * directory: {@code report.json}, {@code report.html}, {@code progress.txt}.
 */
public final class ChaosProcess {
  private static final String REPORT = "report.json";

  private final Path directory;
  private final Duration limit;

  /**
   * @param limit after which the run is killed and has no result
   */
  public ChaosProcess(Path directory, Duration limit) {
    this.directory = directory;
    this.limit = limit;
  }

  /** The report of the run in a directory. */
  static Path report(Path directory) {
    return directory.resolve(REPORT);
  }

  /**
   * The result of a run.
   *
   * @param outcome undecided if it reached none
   * @param promises the violated guarantees, each once
   * @param words a description for the table
   */
  public record Ended(Outcome outcome, long seconds, List<String> promises, String words) {
    /** Copies the guarantees. */
    public Ended {
      promises = List.copyOf(promises);
    }

    public boolean isBroken() {
      return outcome == Outcome.BROKEN;
    }

    public boolean passed() {
      return outcome == Outcome.KEPT;
    }
  }

  /** Runs it to its end with these arguments of {@link Chaos}. */
  public Ended run(List<String> arguments) throws IOException, InterruptedException {
    Files.createDirectories(directory);
    Path report = report(directory);
    long begin = System.nanoTime();
    Process process =
        new ProcessBuilder(command(arguments))
            .redirectOutput(report.toFile())
            .redirectError(directory.resolve("progress.txt").toFile())
            .start();
    boolean hasEnded = process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    if (!hasEnded) {
      end(process);
    }
    long seconds = Duration.ofNanos(System.nanoTime() - begin).toSeconds();
    if (!hasEnded) {
      return new Ended(
          Outcome.UNDECIDED, seconds, List.of(), "no end after " + limit.toMinutes() + " min");
    }
    return ended(Files.readString(report), process.exitValue(), seconds);
  }

  /** The nodes' hosts disappear with the process that created them. */
  private static void end(Process process) throws InterruptedException {
    List<ProcessHandle> all = new ArrayList<>(process.descendants().toList());
    all.add(process.toHandle());
    all.forEach(ProcessHandle::destroyForcibly);
    var _ = process.waitFor();
  }

  private List<String> command(List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Chaos.class.getName()));
    command.addAll(arguments);
    command.addAll(
        List.of(
            "--work-dir",
            directory.resolve("nodes").toString(),
            "--report",
            directory.resolve("report.html").toString(),
            "--output",
            "json"));
    return command;
  }

  private Ended ended(String report, int exitCode, long seconds) {
    try {
      JsonObject document = JsonParser.parseString(report).getAsJsonObject();
      List<String> promises = Series.promises(document.getAsJsonArray("judgements"));
      return new Ended(
          Outcome.valueOf(document.get("outcome").getAsString()),
          seconds,
          promises,
          promises.isEmpty() ? "every promise was kept" : String.join("; ", promises));
    } catch (JsonParseException | IllegalStateException e) {
      return new Ended(
          Outcome.UNDECIDED,
          seconds,
          List.of(),
          "no report, exit code %d: see %s".formatted(exitCode, directory.resolve("progress.txt")));
    }
  }
}
