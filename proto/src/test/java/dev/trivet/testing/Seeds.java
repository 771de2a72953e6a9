package dev.trivet.testing;

import java.util.List;
import java.util.stream.LongStream;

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

  /** Whether one program is repeated, so that checks of what many programs cover do not apply. */
  public static boolean isReplay() {
    return System.getProperty("trivet.seed") != null;
  }
}
