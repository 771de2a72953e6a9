package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.io.IOException;
import org.apache.ratis.util.AwaitToRun;
import org.jspecify.annotations.NullMarked;

/**
 * Stops the thread that evicts segments from the heap before the log is closed. Ratis joins it
 * while holding the log's write lock. If it has just woken up, it waits for the same lock, and the
 * node never finishes closing.
 */
@NullMarked
final class CacheEviction {
  private CacheEviction() {}

  @Replaces("SegmentedRaftLog#close")
  static void stopAndClose(SegmentedRaftLog log) throws IOException {
    evictor(log).close();
    close(log);
  }

  @Accesses("SegmentedRaftLog#cacheEviction")
  private static native AwaitToRun evictor(SegmentedRaftLog log);

  @Accesses("SegmentedRaftLog#close")
  private static native void close(SegmentedRaftLog log) throws IOException;
}
