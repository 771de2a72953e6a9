package dev.trivet.replicate.ratis;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Passes AppendEntries to Ratis so that the request takes effect in one step.
 *
 * <p>Ratis checks the term and the previous entry under the division's lock, but appends after it
 * has released the lock. In between, the node could vote for a candidate that lacks the entries,
 * and still acknowledge them. Or it could accept a later leader's entries, and then replace them.
 *
 * <p>Ratis also forgets the configurations after a request's first entry, even if the log has all
 * of its entries and so keeps the later ones. A request from a broken stream can arrive that late.
 */
public final class AtomicAppend {
  private AtomicAppend() {}

  /** Returns once the entries are in the log's memory, or are rejected. */
  public static CompletableFuture<AppendEntriesReplyProto> append(
      RaftServer server, RaftServer.Division division, AppendEntriesRequestProto request)
      throws IOException {
    if (request.getEntriesCount() == 0) {
      return server.appendEntriesAsync(request);
    }
    DivisionInfo info = division.getInfo();
    if (!info.isFollower()) {
      // To change the role, Ratis joins threads that need the lock. A heartbeat does that first.
      var _ =
          server.appendEntriesAsync(
              request.toBuilder()
                  .clearEntries()
                  .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                  .build());
    }
    synchronized (division) {
      if (!info.isFollower()
          && !info.isListener()
          && info.getCurrentTerm() <= request.getLeaderTerm()) {
        throw new IOException("this node has started an election meanwhile");
      }
      TermIndex last = TermIndex.valueOf(request.getEntriesList().getLast());
      boolean isOvertaken =
          division.getRaftConf().getLogEntryIndex() > last.getIndex()
              && division.getRaftLog().contains(last);
      return isOvertaken ? confirm(server, request, last) : server.appendEntriesAsync(request);
    }
  }

  /** Responds to a request whose entries are all in the log, by means of a heartbeat after them. */
  private static CompletableFuture<AppendEntriesReplyProto> confirm(
      RaftServer server, AppendEntriesRequestProto request, TermIndex last) throws IOException {
    return server
        .appendEntriesAsync(
            request.toBuilder().clearEntries().setPreviousLog(last.toProto()).build())
        .thenApply(heartbeat -> {
          AppendEntriesReplyProto.Builder reply = heartbeat.toBuilder().setIsHearbeat(false);
          if (heartbeat.getResult() == AppendResult.SUCCESS) {
            reply.setMatchIndex(last.getIndex()).setNextIndex(last.getIndex() + 1);
          }
          return reply.build();
        });
  }
}
