package dev.trivet.chaos.large;

import static java.util.Objects.requireNonNull;

import dev.trivet.chaos.control.Descendants;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures one node at two sizes, a factor of ten apart, and the replacement of a node, all with
 * the default memory limits. It leaves the data, because deleting millions of files can take longer
 * than the runs.
 */
public final class LargeBench {
  private static final double MAX_HEAP_GROWTH = 0.25;

  private LargeBench() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    try {
      if (arguments.length != 3) {
        throw new IllegalArgumentException(
            "usage: trivet chaos large COUNT COUNT3 DIR (files and objects on one node and on three; 0 skips that run)");
      }
      DataSet onOne = arguments[0].equals("0") ? null : DataSet.parse(arguments[0]);
      DataSet onThree = arguments[1].equals("0") ? null : DataSet.parse(arguments[1]);
      Path directory = Path.of(arguments[2]).toAbsolutePath();
      boolean isHeapSteady = onOne == null || compare(onOne, directory);
      if (onThree != null) {
        Path own = directory.resolve("replacement");
        System.out.println(Figures.table(List.of(ReplacementRun.measure(onThree, own, List.of()))));
      }
      System.exit(isHeapSteady ? 0 : 1);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(2);
    }
  }

  /** Returns whether the live heap stayed within its limit. */
  private static boolean compare(DataSet data, Path directory)
      throws IOException, InterruptedException {
    Figures small = measure(DataSet.atLeast(data.items() / 10), directory.resolve("small"));
    Figures large = measure(data, directory.resolve("large"));
    System.out.println(Figures.table(List.of(small, large)));
    double growth =
        requireNonNull(large.rows().get(OneNodeRun.LIVE_HEAP))
                / requireNonNull(small.rows().get(OneNodeRun.LIVE_HEAP))
            - 1;
    System.out.printf(
        "The live heap after the start grew by %.0f%%; the limit is %.0f%%.%n%n",
        100 * growth, 100 * MAX_HEAP_GROWTH);
    return growth < MAX_HEAP_GROWTH;
  }

  private static Figures measure(DataSet data, Path directory)
      throws IOException, InterruptedException {
    try (OneNodeRun run = new OneNodeRun(data, directory, List.of())) {
      run.start();
      run.work();
      return run.figures();
    }
  }
}
