package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Finds the directory trees in which one directory after another makes changes wait for a lease, as
 * during a deployment or in a hashed cache. Learning that for each directory would come too late.
 * No guarantee depends on it. Thread-safe.
 */
final class VolatileTrees {
  /** Two waits within this time make the smallest tree that has both volatile. */
  static final Duration RELATED = Duration.ofSeconds(10);

  static final Duration VOLATILE = Duration.ofMinutes(1);

  private final LongFunction<List<Long>> paths;
  private final LongSupplier nanoTime;
  private final RecentInodes delayedDirectories;
  private final RecentInodes delayedTrees;
  private final RecentInodes volatileTrees;

  @GuardedBy("this") private long allCalmNanos;

  /**
   * @param paths returns a directory and then its known ancestors
   */
  VolatileTrees(LongFunction<List<Long>> paths, LongSupplier nanoTime) {
    this.paths = paths;
    this.nanoTime = nanoTime;
    this.delayedDirectories = new RecentInodes(nanoTime);
    this.delayedTrees = new RecentInodes(nanoTime);
    this.volatileTrees = new RecentInodes(nanoTime);
    this.allCalmNanos = nanoTime.getAsLong();
  }

  /** A change of a name in this directory has to wait for a lease. */
  synchronized void delayed(long directory) {
    // The leases that were running at the first wait are part of that wait.
    if (delayedDirectories.contains(directory, RELATED) || contains(directory)) {
      return;
    }
    delayedDirectories.addAll(List.of(directory));
    List<Long> path = paths.apply(directory);
    for (long ancestor : path) {
      if (delayedTrees.contains(ancestor, RELATED)) {
        volatileTrees.addAll(List.of(ancestor));
        allCalmNanos = nanoTime.getAsLong() + VOLATILE.toNanos();
        break;
      }
    }
    delayedTrees.addAll(path);
  }

  synchronized boolean contains(long directory) {
    return allCalmNanos - nanoTime.getAsLong() > 0
        && paths.apply(directory).stream().anyMatch(each -> volatileTrees.contains(each, VOLATILE));
  }
}
