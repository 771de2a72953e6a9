package dev.trivet.common;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Enables assertions in the JVMs that a test or a chaos run starts, directly or not. A failed one
 * crashes its JVM, because a future or a request's handler could swallow the error. The crash
 * report goes into the directory that {@link #PROPERTY} names, where the test finds it.
 */
public final class CheckedJvms {
  public static final String PROPERTY = "trivet.assertions";

  /** In a crash report, and in the output of the process. */
  public static final String FAILURE = "Saw " + AssertionError.class.getName();

  /** The flag that a program must drop if it expects such errors. */
  public static final String CRASH_FLAG =
      "-XX:AbortVMOnException=" + AssertionError.class.getName();

  private static final int SHOWN_FRAMES = 12;

  private CheckedJvms() {}

  /** The flags for a child of this JVM; none unless the property is set. */
  public static List<String> inheritedFlags() {
    String directory = System.getProperty(PROPERTY, "");
    if (directory.isEmpty()) {
      return List.of();
    }
    return flags(
        "-XX:ErrorFile=" + Path.of(directory, "%p.log"), "-D" + PROPERTY + "=" + directory);
  }

  /** The flags for a JVM that shares no files with this one, and so prints its report. */
  public static List<String> containerFlags() {
    return flags("-XX:+ErrorFileToStderr");
  }

  private static List<String> flags(String... more) {
    List<String> flags = new ArrayList<>();
    flags.addAll(List.of("-ea:dev.trivet...", "-XX:+UnlockDiagnosticVMOptions", CRASH_FLAG));
    flags.add("-XX:-CreateCoredumpOnCrash");
    flags.addAll(List.of(more));
    return flags;
  }

  /** Describes each failed assertion once, and renames its report to {@code PID.seen}. */
  public static List<String> takeFailures() throws IOException {
    String directory = System.getProperty(PROPERTY, "");
    if (directory.isEmpty() || !Files.isDirectory(Path.of(directory))) {
      return List.of();
    }
    List<Path> reports;
    try (Stream<Path> files = Files.list(Path.of(directory))) {
      reports = files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
    List<String> failures = new ArrayList<>();
    for (Path report : reports) {
      String text = Files.readString(report, ISO_8859_1);
      if (text.contains(FAILURE)) {
        Path seen = Files.move(report, Path.of(report.toString().replaceFirst("log$", "seen")));
        failures.add("an assertion failed; see " + seen + describe(text));
      }
    }
    return List.copyOf(failures);
  }

  /** The innermost of Trivet's frames in a crash report, each on a new line. */
  public static String describe(String report) {
    return report
        .lines()
        .filter(line -> line.matches("[jJ] .*dev\\.trivet\\..*"))
        .limit(SHOWN_FRAMES)
        .map(line -> "\n  " + line)
        .collect(Collectors.joining());
  }
}
