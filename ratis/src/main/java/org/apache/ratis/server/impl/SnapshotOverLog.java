package org.apache.ratis.server.impl;

import dev.trivet.ratis.ReplacesCall;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogQueue;
import org.jspecify.annotations.NullMarked;

/**
 * Follows Raft's rule for a log that reaches as far as a received snapshot. If it has the
 * snapshot's last entry, that entry is committed and nothing needs to be installed. Otherwise the
 * whole log goes.
 *
 * <p>Ratis keeps such a log even if it conflicts with the snapshot, and votes by its last entry. It
 * also drops the queued writes, and resets the written index while the log's thread runs.
 */
@NullMarked
final class SnapshotOverLog {
  private SnapshotOverLog() {}

  /** Ratis installs the snapshot if the result is below its last index. */
  @ReplacesCall(
      in = "SnapshotInstallationHandler#checkAndInstallSnapshot",
      of = "getLastCommittedIndex")
  static long settleLog(
      RaftLog log, SnapshotInstallationHandler handler, InstallSnapshotRequestProto request)
      throws IOException {
    ServerState state = Snapshots.server(handler).getState();
    TermIndex last = TermIndex.valueOf(request.getSnapshotChunk().getTermIndex());
    if (log.getLastCommittedIndex() >= last.getIndex()) {
      return last.getIndex();
    }
    if (log.contains(last)) {
      LogQueue.drain(log);
      var _ = state.updateCommitIndex(last.getIndex(), last.getTerm(), /* isLeader= */ false);
      return last.getIndex();
    }
    if (request.getSnapshotChunk().getDone()) {
      // Earlier entries may be committed, so they stay until the snapshot is durable.
      if (log.getTermIndex(last.getIndex()) != null) {
        state.truncate(last.getIndex());
        var _ = log.truncate(last.getIndex());
      }
      LogQueue.drain(log);
    }
    return log.getLastCommittedIndex();
  }
}
