package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import java.time.Duration;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * Finds the directories whose new files another mount reads at once, as with uploads behind a load
 * balancer. There, a close that commits the return saves the command of a recall. Thread-safe.
 */
final class NewFiles {
  private static final int MAX_FILES = 256;
  private static final Duration MEMORY = Duration.ofSeconds(30);

  private final RecentInodes awaitedDirectories;

  /** By the inode of each file that this mount has lately created in an unowned directory. */
  @GuardedBy("this") private final SequencedMap<Long, Long> directories = new BoundedMap<>(MAX_FILES);

  NewFiles(LongSupplier nanoTime) {
    awaitedDirectories = new RecentInodes(nanoTime);
  }

  synchronized void created(long inode, long directory) {
    directories.putLast(inode, directory);
  }

  synchronized void recalled(List<Long> inodes) {
    for (long inode : inodes) {
      Long directory = directories.get(inode);
      if (directory != null) {
        awaitedDirectories.addAll(List.of(directory));
      }
    }
  }

  /** Whether a recall of a file is to be expected. True at most once for each. */
  synchronized boolean takeIfAwaited(long inode) {
    Long directory = directories.get(inode);
    return directory != null
        && awaitedDirectories.contains(directory, MEMORY)
        && directories.remove(inode) != null;
  }
}
