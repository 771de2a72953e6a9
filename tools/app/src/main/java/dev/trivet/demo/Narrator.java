package dev.trivet.demo;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Prints the demo's lines with the elapsed time, and records failed checks. */
final class Narrator {
  private static final double NANOS_PER_SECOND = 1e9;

  private final PrintWriter out;
  private final long start = System.nanoTime();
  private final List<String> broken = new ArrayList<>();

  Narrator(PrintWriter out) {
    this.out = out;
  }

  void say(String text) {
    line(String.format(Locale.ROOT, "%5.1f s  %s", seconds(System.nanoTime() - start), text));
  }

  void line(String text) {
    out.println(text);
    out.flush();
  }

  /**
   * Reports whether a guarantee was upheld.
   *
   * @param faults its violations; empty if it was upheld
   */
  void check(String promise, List<String> faults) {
    say((faults.isEmpty() ? "ok      " : "FAILED  ") + promise);
    faults.forEach(fault -> say("        " + fault));
    if (!faults.isEmpty()) {
      broken.add(promise);
    }
  }

  List<String> broken() {
    return List.copyOf(broken);
  }

  static double seconds(long nanos) {
    return nanos / NANOS_PER_SECOND;
  }

  /** Returns the path relative to the working directory, if it is inside it. */
  static Path shorten(Path path) {
    Path here = Path.of("").toAbsolutePath();
    return path.startsWith(here) ? here.relativize(path) : path;
  }
}
