package dev.trivet.replicate.ratis;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import org.apache.ratis.protocol.RaftGroupMemberId;

/**
 * Stops the thread that evicts log segments from the heap, before Ratis closes the log.
 *
 * <p>Ratis joins that thread while holding the log's write lock. If the thread has just woken up,
 * it waits for the same lock, and the node never finishes closing.
 */
public final class CacheEviction {
  /** The suffix of Ratis's thread name. */
  private static final String NAME = "-cacheEviction-AwaitToRun";

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private CacheEviction() {}

  /** Call this after the last entry is applied: until then, apply can load more segments. */
  public static void stop(RaftGroupMemberId member) {
    // Ratis does not put this thread into the server's thread group.
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals(member + NAME)) {
        thread.interrupt();
        Uninterruptibles.joinUninterruptibly(thread, TIMEOUT);
      }
    }
  }
}
