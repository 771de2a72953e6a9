package dev.trivet.failing;

import dev.trivet.failing.Failure.Kind;
import dev.trivet.failing.Failure.Manner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Repeats the same work, each time in a new directory and with one operation failing: the first of
 * each kind, then the second, until a run meets no failure.
 */
public final class EachFailure {
  /** More operations than any work here has: a loop that does not end is a mistake. */
  private static final int MOST = 2_000;

  private final Path home;
  private final boolean isArmed;
  private int runs;

  private EachFailure(Path home, boolean isArmed) {
    this.home = home;
    this.isArmed = isArmed;
  }

  /**
   * Counts from the start of each run.
   *
   * @param home an empty directory
   */
  public EachFailure(Path home) {
    this(home, true);
  }

  /** Counts from where a run arms its failure. */
  public static EachFailure armedByTheRun(Path home) {
    return new EachFailure(home, false);
  }

  /** The work and its postconditions. Each run has new directories. */
  @FunctionalInterface
  public interface Run {
    /**
     * Prepares, runs and checks the work.
     *
     * @param real the directory without faults, for preparation and for checking what a restart
     *     finds
     * @param failing the same directory, for the work: an operation on it may fail
     * @param failure the operation that fails
     */
    void with(Path real, Path failing, Failure failure) throws IOException;
  }

  /**
   * Of each kind and manner.
   *
   * @return how many runs had a failure: a loop without any proves nothing
   */
  public int of(Run run) throws IOException {
    for (Kind kind : Kind.values()) {
      for (Manner manner : Manner.values()) {
        if (manner != Manner.HALF_DONE || kind == Kind.WRITE) {
          untilUntouched(kind, manner, run);
        }
      }
    }
    return runs;
  }

  private void untilUntouched(Kind kind, Manner manner, Run run) throws IOException {
    for (int number = 1; number < MOST; number++) {
      Failure failure = new Failure(kind, manner, number, isArmed);
      Path real = Files.createDirectories(home.resolve(kind + "-" + manner + "-" + number));
      try {
        run.with(FailingFiles.at(real, Failure.none()), FailingFiles.at(real, failure), failure);
      } catch (AssertionError | IOException | RuntimeException e) {
        throw new AssertionError("with " + failure + ": " + e.getMessage(), e);
      }
      if (!failure.isReached()) {
        return;
      }
      runs++;
    }
    throw new AssertionError("still not untouched after " + MOST + " runs: " + kind);
  }
}
