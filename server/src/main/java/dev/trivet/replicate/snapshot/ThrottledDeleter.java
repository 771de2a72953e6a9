package dev.trivet.replicate.snapshot;

import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes directories in the background, pausing after each file for as long as its deletion took.
 *
 * <p>An old checkpoint and the purged log can be gigabytes. Freeing them takes seconds, which would
 * stall the apply and log threads on all nodes at the same entry. The caller waits only for
 * renames.
 */
final class ThrottledDeleter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ThrottledDeleter.class);

  /** How long closing waits for a file deletion in progress. */
  private static final long END_SECONDS = 10;

  /**
   * The time for Ratis to unlink its names of {@link #takeOver} files. If it is slower, it frees
   * the space itself.
   */
  private static final long BEFORE_SECONDS = 1;

  private final Path place;

  /** Has a thread only while there is something to delete. */
  private final ExecutorService remover =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("remove-old").daemon().factory(),
          // Tasks submitted after closing are left to the next process.
          new ThreadPoolExecutor.DiscardPolicy());

  /**
   * @param place a dedicated directory for pending deletions, on the same file system
   */
  ThrottledDeleter(Path place) {
    this.place = place;
  }

  /** Resumes the deletions that the previous process did not finish. */
  void open() throws IOException {
    Files.createDirectories(place);
    try (Stream<Path> left = Files.list(place)) {
      left.forEach(this::begin);
    }
  }

  /** Moves the directory away before returning, and deletes it in the background. */
  void remove(Path directory) throws IOException {
    Path doomed = place.resolve(directory.getFileName());
    try {
      Files.move(directory, doomed, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException _) {
      // A full disk may have no space for another directory entry, and needs the space now.
      Directories.deleteTree(directory);
      return;
    }
    begin(doomed);
  }

  /**
   * Hard-links files that other code is about to delete, so that its deletion is quick and the
   * space is freed here.
   *
   * @param name the name of the directory for the links
   */
  void takeOver(List<Path> files, String name) {
    Path links = place.resolve(name);
    try {
      Files.createDirectories(links);
      for (Path file : files) {
        Files.createLink(links.resolve(file.getFileName()), file);
      }
    } catch (IOException | UnsupportedOperationException e) {
      // Without the links, the other deletion only takes longer.
      LOG.debug("no second names in {}", links, e);
    }
    begin(links);
  }

  private void begin(Path doomed) {
    remover.execute(() -> delete(doomed));
  }

  private static void delete(Path doomed) {
    try {
      TimeUnit.SECONDS.sleep(BEFORE_SECONDS);
      if (!Files.exists(doomed)) {
        // A snapshot that is requested twice queues the same log directory twice.
        return;
      }
      for (Path path : Directories.deepestFirst(doomed)) {
        long begun = System.nanoTime();
        Files.deleteIfExists(path);
        TimeUnit.NANOSECONDS.sleep(System.nanoTime() - begun);
      }
    } catch (IOException e) {
      LOG.warn("{} is not needed any more and could not be deleted", doomed, e);
    } catch (InterruptedException _) {
      // The next process resumes the deletion.
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    List<Runnable> _ = remover.shutdownNow();
    try {
      var _ = remover.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
