package org.apache.ratis.server.impl;

import dev.trivet.ratis.ReplacesCall;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Ends a leadership without waiting for the appenders under the server's lock.
 *
 * <p>An appender takes that lock for each chunk of a snapshot. So a leader that steps down blocks
 * all requests for five seconds, and one that has removed itself never finishes closing. An
 * appender that runs on can do no harm: see {@link DeposedAppender}.
 */
@NullMarked
final class LeaderExit {
  private LeaderExit() {}

  @ReplacesCall(in = "LeaderStateImpl#stepDown", of = "get")
  static @Nullable Object skipWait(CompletableFuture<?> appenders, long timeout, TimeUnit unit) {
    return null;
  }

  @ReplacesCall(in = "LeaderStateImpl#checkAndUpdateConfiguration", of = "close")
  static void closeOutsideLock(RaftServerImpl server) {
    var _ =
        Thread.ofPlatform()
            .group(server.getThreadGroup())
            .name(server.getMemberId() + "-close")
            .daemon()
            .start(server::close);
  }
}
