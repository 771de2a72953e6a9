package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes an AppendEntries request take effect in one step.
 *
 * <p>Ratis checks the term and the previous entry under the server's lock, but appends after it has
 * released the lock. In between, the node could vote for a candidate that lacks the entries, and
 * still acknowledge them. Or it could accept a later leader's entries, and then replace them.
 */
@NullMarked
final class AtomicAppend {
  private AtomicAppend() {}

  @Replaces("RaftServerImpl#appendEntriesAsync")
  static CompletableFuture<AppendEntriesReplyProto> appendUnderLock(
      RaftServerImpl server,
      RaftPeerId leader,
      long callId,
      TermIndex previous,
      AppendEntriesRequestProto request)
      throws IOException {
    synchronized (server) {
      return append(server, leader, callId, previous, request);
    }
  }

  /**
   * Does not wait for the threads of the node's former role, which may need the lock. They can do
   * no harm: see {@link ElectionLock} and {@link DeposedAppender}.
   */
  @ReplacesCall(in = "RaftServerImpl#appendEntriesAsync", of = "join")
  static @Nullable Object skipWait(CompletableFuture<?> formerRole) {
    return null;
  }

  @Accesses("RaftServerImpl#appendEntriesAsync")
  private static native CompletableFuture<AppendEntriesReplyProto> append(
      RaftServerImpl server,
      RaftPeerId leader,
      long callId,
      TermIndex previous,
      AppendEntriesRequestProto request)
      throws IOException;
}
