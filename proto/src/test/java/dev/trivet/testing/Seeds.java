package dev.trivet.testing;

import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The seeds of randomized tests. The launcher derives {@code trivet.first-seed} from the commit, so
 * each commit tries new programs. {@code -Dtrivet.seed=N} repeats one program.
 */
public final class Seeds {
  private Seeds() {}

  /** The first seed of this run. */
  public static long first() {
    return Long.getLong("trivet.seed", Long.getLong("trivet.first-seed", 1));
  }

  /** Consecutive seeds from {@link #first}, or only the one that is to be repeated. */
  public static List<Long> take(int count) {
    return LongStream.range(first(), first() + (isReplay() ? 1 : count)).boxed().toList();
  }

  /**
   * Half as many new seeds, followed by the seeds 1 to {@code count}. This is for a test that also
   * checks which situations its programs have reached, because new seeds could miss a rare one.
   */
  public static List<Long> takeWithFixed(int count) {
    return Stream.concat(take(count / 2).stream(), LongStream.rangeClosed(1, count).boxed())
        .distinct()
        .toList();
  }

  private static boolean isReplay() {
    return System.getProperty("trivet.seed") != null;
  }
}
