package dev.trivet.replicate.log;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.jspecify.annotations.Nullable;

/**
 * Delays a follower's AppendEntries responses until the entries are on disk. Ratis does this for
 * new entries, but acknowledges a resent entry from memory, even if its write is pending or has
 * failed. A leader resends entries whenever a response is late.
 *
 * <p>After a truncation, Ratis also reports a write as done before the flush if an earlier entry
 * with the same index had been flushed. Its flush index is correct, so the response waits for that.
 *
 * <p>Invariant: a successful response leaves the node only when all earlier writes have completed
 * without an error and the log is flushed up to the last entry.
 *
 * <p>Thread-safe.
 */
public final class DurableEntries {
  /** Hands entries to Ratis. */
  public interface Log {
    CompletableFuture<AppendEntriesReplyProto> append() throws Throwable;
  }

  /** The flush index is polled at doubling intervals up to this one: 33 seconds in total. */
  private static final long MAX_POLL_MILLIS = 1 << 14;

  private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);
  private volatile boolean isFailed;
  private volatile Runnable afterwards = () -> {};

  /** Sets a task that runs each time entries have been passed to Ratis. */
  public void afterEach(Runnable task) {
    afterwards = task;
  }

  /**
   * Stops acknowledging entries; the node then exits. Must be called before the write's waiters see
   * its failure.
   */
  public void fail() {
    isFailed = true;
  }

  /**
   * Resets the state when the log restarts after a snapshot. Ratis has dropped its pending writes,
   * so they never complete.
   */
  public synchronized void restart() {
    latest = CompletableFuture.completedFuture(null);
  }

  /**
   * Appends entries and returns the response, which fails if the log has failed.
   *
   * @param flushIndex the last index of the log that is on disk
   */
  public CompletableFuture<AppendEntriesReplyProto> append(Log log, LongSupplier flushIndex)
      throws Throwable {
    CompletableFuture<Void> written = new CompletableFuture<>();
    CompletableFuture<Void> before;
    synchronized (this) {
      before = latest;
      latest = written;
    }
    CompletableFuture<AppendEntriesReplyProto> response = new CompletableFuture<>();
    var _ =
        response.whenComplete((_, _) -> {
          var _ = before.thenRun(() -> written.complete(null));
        });
    try {
      var _ = log.append().whenComplete((reply, failure) -> end(response, reply, failure));
    } catch (Throwable e) {
      response.completeExceptionally(e);
      throw e;
    } finally {
      afterwards.run();
    }
    // A request that began later, on another stream, may have appended the same entries first.
    CompletableFuture<Void> all;
    synchronized (this) {
      all = latest;
    }
    return response.thenCompose(reply ->
        reply.getResult() == AppendResult.SUCCESS
            ? all.thenCompose(_ -> whenFlushed(reply, flushIndex, 1))
            : CompletableFuture.completedFuture(reply));
  }

  private static void end(
      CompletableFuture<AppendEntriesReplyProto> response,
      @Nullable AppendEntriesReplyProto reply,
      @Nullable Throwable failure) {
    if (reply == null) {
      response.completeExceptionally(
          failure == null ? new IllegalStateException("no response") : failure);
    } else {
      response.complete(reply);
    }
  }

  /** The wait is bounded because a later leader may remove the entries again. */
  private CompletableFuture<AppendEntriesReplyProto> whenFlushed(
      AppendEntriesReplyProto reply, LongSupplier flushIndex, long pollMillis) {
    if (isFailed) {
      return CompletableFuture.failedFuture(new IOException("the log of this node has failed"));
    }
    if (flushIndex.getAsLong() >= reply.getMatchIndex()) {
      return CompletableFuture.completedFuture(reply);
    }
    if (pollMillis > MAX_POLL_MILLIS) {
      return CompletableFuture.failedFuture(
          new IOException("the log was not flushed up to entry " + reply.getMatchIndex()));
    }
    Executor later = CompletableFuture.delayedExecutor(pollMillis, TimeUnit.MILLISECONDS);
    return CompletableFuture.runAsync(() -> {}, later)
        .thenCompose(_ -> whenFlushed(reply, flushIndex, 2 * pollMillis));
  }
}
