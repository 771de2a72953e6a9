package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.Accesses;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/** Waits for the log's thread, which works through its tasks in order. */
@NullMarked
public final class LogQueue {
  private static final long POLL_MILLIS = 100;

  private LogQueue() {}

  /** Does nothing. Ratis syncs the entries before it, because it is no write. */
  private static final class Barrier extends SegmentedRaftLog.Task {
    @Override
    void execute() {}

    /** Ratis would ignore a failed log for an index that it has written. */
    @Override
    long getEndIndex() {
      return Long.MAX_VALUE;
    }
  }

  /** Completes when all entries are synced, and fails if the log has failed. */
  static CompletableFuture<Long> whenSynced(SegmentedRaftLog log) {
    return add(worker(log), new Barrier()).getFuture();
  }

  /** Returns when all queued tasks are done. The caller keeps new writes out. */
  public static void drain(RaftLog log) throws IOException {
    SegmentedRaftLog segmented = (SegmentedRaftLog) log;
    CompletableFuture<Long> synced = whenSynced(segmented);
    // A closing server ends its log's thread without finishing the tasks.
    while (server(worker(segmented)).getInfo().isAlive()) {
      try {
        var _ = synced.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException _) {
        // The disk is slow.
      } catch (ExecutionException e) {
        throw new IOException("the log of this node has failed", e.getCause());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    throw new InterruptedIOException("the node is stopping");
  }

  @Accesses("SegmentedRaftLog#fileLogWorker")
  static native SegmentedRaftLogWorker worker(SegmentedRaftLog log);

  @Accesses("SegmentedRaftLogWorker#server")
  static native RaftServer.Division server(SegmentedRaftLogWorker worker);

  @Accesses("SegmentedRaftLogWorker#writeTasks")
  static native SegmentedRaftLogWorker.WriteLogTasks unsyncedWrites(SegmentedRaftLogWorker worker);

  @Accesses("SegmentedRaftLogWorker#addIOTask")
  private static native SegmentedRaftLog.Task add(
      SegmentedRaftLogWorker worker, SegmentedRaftLog.Task task);
}
