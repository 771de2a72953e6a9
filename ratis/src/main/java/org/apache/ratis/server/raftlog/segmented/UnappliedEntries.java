package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.ReplacesCall;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a follower's unapplied entries off the heap.
 *
 * <p>Ratis holds a transaction with the commands of each entry until it is applied. A node that is
 * catching up receives entries faster than it applies them, and could run out of heap. Ratis builds
 * a missing transaction from the log when it applies the entry.
 */
@NullMarked
final class UnappliedEntries {
  private UnappliedEntries() {}

  @ReplacesCall(in = "SegmentedRaftLog#appendImpl", of = "getTransactionContext")
  static @Nullable TransactionContext none(
      SegmentedRaftLog.ServerLogMethods server, LogEntryProto entry, boolean createsNew) {
    return null;
  }
}
