package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.StorageHooks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.statemachine.StateMachine;
import org.jspecify.annotations.NullMarked;

/**
 * Truncates the files before anything else happens to the log.
 *
 * <p>Ratis only queues the truncation. Until it runs, the flush index still covers the removed
 * entries, so those that replace them count as synced: the node can commit and apply them, and as a
 * leader count itself towards their majority. After it, a write still completes before its flush if
 * a removed entry had its index. Ratis also ignores a truncation that fails.
 */
@NullMarked
final class CompletedTruncation {
  private CompletedTruncation() {}

  @Replaces("SegmentedRaftLog#truncateImpl")
  static CompletableFuture<Long> truncateAndWait(SegmentedRaftLog log, long firstIndex) {
    SegmentedRaftLogWorker worker = LogQueue.worker(log);
    StateMachine stateMachine = LogQueue.server(worker).getStateMachine();
    try {
      LogQueue.drain(log);
      StorageHooks.of(stateMachine).beforeTruncation(firstIndex);
      CompletableFuture<Long> truncated = truncate(log, firstIndex);
      LogQueue.drain(log);
      if (log.getFlushIndex() >= firstIndex) {
        throw new IOException("failed to truncate the log at entry " + firstIndex);
      }
      LogQueue.unsyncedWrites(worker).updateIndex(log.getFlushIndex());
      return truncated;
    } catch (IOException e) {
      stateMachine.event().notifyLogFailed(e, null);
      throw new UncheckedIOException(e);
    }
  }

  @Accesses("SegmentedRaftLog#truncateImpl")
  private static native CompletableFuture<Long> truncate(SegmentedRaftLog log, long firstIndex);
}
