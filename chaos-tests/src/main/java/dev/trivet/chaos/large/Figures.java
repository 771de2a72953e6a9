package dev.trivet.chaos.large;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The rows of one run, in the order in which they were measured. Each is also logged as progress.
 */
public final class Figures {
  private static final Duration LONGEST_WAIT = Duration.ofHours(1);

  private final Map<String, Double> rows = new LinkedHashMap<>();

  interface Step {
    void run() throws IOException, InterruptedException;
  }

  interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  /** By their labels, which end with the unit. */
  public Map<String, Double> rows() {
    return Collections.unmodifiableMap(rows);
  }

  void put(String label, double value) {
    rows.put(label, value);
    System.err.printf("%s: %,.1f%n", label, value);
  }

  void time(String name, Step step) throws IOException, InterruptedException {
    put(name + ", s", millis(step) / 1e3);
  }

  /** Records the median of five runs. */
  void timeRequest(String name, Step step) throws IOException, InterruptedException {
    double[] millis = new double[5];
    for (int i = 0; i < millis.length; i++) {
      millis[i] = millis(step);
    }
    Arrays.sort(millis);
    put(name + ", ms", millis[millis.length / 2]);
  }

  void timeUntil(String name, Condition condition) throws IOException, InterruptedException {
    time(
        name,
        () -> {
          long began = System.nanoTime();
          while (!condition.holds()) {
            if (System.nanoTime() - began > LONGEST_WAIT.toNanos()) {
              throw new IOException("timed out: " + name);
            }
            Thread.sleep(250);
          }
        });
  }

  private static double millis(Step step) throws IOException, InterruptedException {
    long began = System.nanoTime();
    step.run();
    return (System.nanoTime() - began) / 1e6;
  }

  /** A Markdown table with a column for each run. All must have the same rows. */
  static String table(List<Figures> runs) {
    StringBuilder table = new StringBuilder();
    for (String label : runs.getFirst().rows.keySet()) {
      boolean isHeader = table.isEmpty();
      table.append("| ").append(label).append(" |");
      for (Figures run : runs) {
        double value = requireNonNull(run.rows.get(label));
        table.append(String.format(Locale.ROOT, value < 100 ? " %.1f |" : " %,.0f |", value));
      }
      table.append(isHeader ? "\n|" + "---|".repeat(runs.size() + 1) + "\n" : "\n");
    }
    return table.toString();
  }
}
