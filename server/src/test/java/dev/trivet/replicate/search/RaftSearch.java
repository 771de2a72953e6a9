package dev.trivet.replicate.search;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Searches for faults in the real Raft code: Ratis with its corrections, the appenders, the
 * snapshots and the repairs at startup. docs/design/testing.md describes it.
 *
 * <p>A seed fixes the cluster and the sequence of faults, but not the threads' schedule. So a
 * failure keeps its messages, and the files of each start of each node.
 */
public final class RaftSearch {
  private RaftSearch() {}

  /** The arguments are a directory, the first seed, and the seconds after which no seed starts. */
  public static void main(String[] arguments) throws Throwable {
    try {
      var _ =
          run(
              Path.of(arguments[0]),
              Long.parseLong(arguments[1]),
              Duration.ofSeconds(Long.parseLong(arguments[2])));
    } catch (AssertionError e) {
      System.out.println(e.getMessage());
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  /**
   * Returns the number of seeds, which is at least one.
   *
   * @throws AssertionError for the first one that fails
   */
  static int run(Path directory, long firstSeed, Duration time) throws Throwable {
    ClassLoader loader = new InstrumentingLoader();
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      return (int)
          loader
              .loadClass(RaftSearch.class.getName())
              .getMethod("runInstrumented", Path.class, long.class, Duration.class)
              .invoke(null, directory, firstSeed, time);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  /** Runs in the {@link InstrumentingLoader}. */
  public static int runInstrumented(Path directory, long firstSeed, Duration time)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    int count = 0;
    do {
      long seed = firstSeed + count++;
      Path own = directory.toAbsolutePath().resolve("seed-" + seed);
      deleteTree(own);
      System.out.println(new Seed(seed, Files.createDirectories(own)).run());
      deleteTree(own);
    } while (System.nanoTime() - end < 0);
    return count;
  }

  /** Not with {@link Directories}, whose calls are intercepted. */
  private static void deleteTree(Path directory) throws IOException {
    if (Files.exists(directory)) {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }
}
