package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.ReplacesCall;
import java.io.File;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Completes the write of entry 0 only after its flush. Ratis starts as if that had happened. */
@NullMarked
final class FirstWrite {
  private FirstWrite() {}

  @ReplacesCall(in = "SegmentedRaftLog#openImpl", of = "start")
  static void start(
      SegmentedRaftLogWorker worker, long lastIndex, long evictIndex, @Nullable File openSegment)
      throws IOException {
    LogQueue.unsyncedWrites(worker).updateIndex(lastIndex);
    worker.start(lastIndex, evictIndex, openSegment);
  }
}
