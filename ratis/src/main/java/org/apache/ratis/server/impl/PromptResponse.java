package org.apache.ratis.server.impl;

import dev.trivet.ratis.ReplacesCall;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import org.apache.ratis.server.raftlog.LogLock;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a follower respond on the thread that has synced the entries. Ratis wakes a pool's thread.
 *
 * <p>The response raises the commit index under the log's lock, and a truncation holds that lock
 * while it waits for the log's thread. So the pool still responds whenever the lock is taken.
 * Whatever follows a response must neither block nor take the server's lock.
 */
@NullMarked
final class PromptResponse {
  private PromptResponse() {}

  @ReplacesCall(in = "RaftServerImpl#appendEntriesAsync", of = "whenCompleteAsync")
  static CompletableFuture<Void> whenSynced(
      CompletableFuture<Void> synced,
      BiConsumer<Void, Throwable> action,
      Executor pool,
      RaftServerImpl server) {
    Lock log = LogLock.forWriting(server.getRaftLog());
    return synced.whenCompleteAsync(
        action,
        response -> {
          if (!log.tryLock()) {
            pool.execute(response);
            return;
          }
          try {
            response.run();
          } finally {
            log.unlock();
          }
        });
  }
}
