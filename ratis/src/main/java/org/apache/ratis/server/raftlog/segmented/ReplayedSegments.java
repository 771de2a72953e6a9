package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.ReplacesCall;
import org.jspecify.annotations.NullMarked;

/**
 * Lets Ratis evict all closed segments that it finds at startup from the heap, since they are
 * complete on disk. It would keep those after the snapshot, which can take half a gigabyte.
 */
@NullMarked
final class ReplayedSegments {
  private ReplayedSegments() {}

  @ReplacesCall(in = "SegmentedRaftLog#openImpl", of = "min")
  static long lastEvictable(long lastClosedIndex, long snapshotIndex) {
    return lastClosedIndex;
  }
}
