package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.NullMarked;

/**
 * Acknowledges an entry that arrives a second time only when its first write is synced. Ratis
 * acknowledges it from memory, even if that write is pending or has failed. A leader resends
 * entries whenever a response is late.
 */
@NullMarked
final class ResentEntries {
  private ResentEntries() {}

  @Replaces("SegmentedRaftLog#appendImpl")
  static List<CompletableFuture<Long>> appendOrWait(
      SegmentedRaftLog log, List<LogEntryProto> entries) {
    List<CompletableFuture<Long>> writes = append(log, entries);
    boolean isUnsynced =
        writes.isEmpty()
            && !entries.isEmpty()
            && entries.getLast().getIndex() > log.getFlushIndex();
    return isUnsynced ? List.of(LogQueue.whenSynced(log)) : writes;
  }

  @Accesses("SegmentedRaftLog#appendImpl")
  private static native List<CompletableFuture<Long>> append(
      SegmentedRaftLog log, List<LogEntryProto> entries);
}
