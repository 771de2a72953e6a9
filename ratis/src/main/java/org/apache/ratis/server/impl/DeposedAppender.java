package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;

/**
 * Checks a leader's term after a request is built.
 *
 * <p>Ratis checks it before it reads the commit index. An appender that is delayed in between could
 * send its successor's commit index with its own term, and a follower would commit entries that the
 * successor has replaced.
 */
@NullMarked
final class DeposedAppender {
  private DeposedAppender() {}

  @Replaces("LeaderStateImpl#newAppendEntriesRequestProto")
  static AppendEntriesRequestProto buildInTerm(
      LeaderStateImpl leader,
      FollowerInfo follower,
      List<LogEntryProto> entries,
      TermIndex previous,
      long callId) {
    AppendEntriesRequestProto request = build(leader, follower, entries, previous, callId);
    // This throws if the server has a later term.
    var _ = leader.getCurrentTerm();
    return request;
  }

  @Accesses("LeaderStateImpl#newAppendEntriesRequestProto")
  private static native AppendEntriesRequestProto build(
      LeaderStateImpl leader,
      FollowerInfo follower,
      List<LogEntryProto> entries,
      TermIndex previous,
      long callId);
}
