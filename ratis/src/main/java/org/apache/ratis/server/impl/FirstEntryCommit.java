package org.apache.ratis.server.impl;

import dev.trivet.ratis.Replaces;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Commits no further than the entries that a request has shown to match.
 *
 * <p>If a request has no previous entry, Ratis assumes one at index 0. It then commits one entry
 * too many, which may be a deposed leader's.
 */
@NullMarked
final class FirstEntryCommit {
  private FirstEntryCommit() {}

  @Replaces("ServerImplUtils#effectiveCommitIndex")
  static long commitIndex(long leaderCommit, @Nullable TermIndex previous, int entryCount) {
    long before = previous == null ? RaftLog.INVALID_LOG_INDEX : previous.getIndex();
    return Math.min(leaderCommit, before + entryCount);
  }
}
