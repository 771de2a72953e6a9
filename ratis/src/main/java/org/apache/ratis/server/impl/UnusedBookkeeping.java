package org.apache.ratis.server.impl;

import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import java.util.Collection;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientInvocationId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;

/** Leaves out what Ratis does at each commit for its own clients, of which a node has none. */
@NullMarked
final class UnusedBookkeeping {
  /** Only the archiving of the log reads the members' commit indexes, and old ones are safe. */
  private static final int REQUESTS_PER_REPORT = 32;

  private UnusedBookkeeping() {}

  /** Ratis also computes the majority of the commit indexes, for its watches. */
  @Replaces("LeaderStateImpl#commitIndexChanged")
  static void onCommit(LeaderStateImpl leader) {
    leader.notifySenders();
  }

  @ReplacesCall(in = "LeaderStateImpl#newAppendEntriesRequestProto", of = "getCommitInfos")
  static Collection<CommitInfoProto> commitIndexes(
      RaftServerImpl server,
      LeaderStateImpl leader,
      FollowerInfo follower,
      List<LogEntryProto> entries,
      TermIndex previous,
      long callId) {
    return entries.isEmpty() || callId % REQUESTS_PER_REPORT == 0
        ? server.getCommitInfos()
        : List.of();
  }

  /** Every node builds this for every applied entry. */
  @Replaces("RaftServerImpl#newReplyBuilder")
  static RaftClientReply.Builder replyWithoutCommitIndexes(
      RaftServerImpl server, ClientInvocationId call, long index) {
    return RaftClientReply.newBuilder()
        .setServerId(server.getMemberId())
        .setClientInvocationId(call)
        .setLogIndex(index);
  }
}
