package dev.trivet.replicate.log;

import static com.google.common.base.Preconditions.checkState;

import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;

/**
 * The rules of Raft that one node can check, as functions without I/O. Each throws {@link
 * IllegalStateException} if its rule is broken. {@link RaftInvariants} applies them.
 */
final class RaftRules {
  private RaftRules() {}

  /** A term never falls, and a vote stands for the rest of its term. */
  static void checkSuccessor(RaftStorageMetadata durable, RaftStorageMetadata next) {
    boolean keepsVote =
        durable.getVotedFor().toString().isEmpty()
            || durable.getVotedFor().equals(next.getVotedFor());
    checkState(
        next.getTerm() > durable.getTerm() || (next.getTerm() == durable.getTerm() && keepsVote),
        "the term or the vote would go back from %s to %s",
        durable,
        next);
  }

  static void checkTermIsDurable(RaftStorageMetadata durable, long term) {
    checkState(
        term <= durable.getTerm(), "term %s would be sent, but the disk has %s", term, durable);
  }

  /** A later term on disk also keeps the node from voting again in this one. */
  static void checkVoteIsDurable(RaftStorageMetadata durable, long term, RaftPeerId candidate) {
    checkState(
        term < durable.getTerm()
            || (term == durable.getTerm() && candidate.equals(durable.getVotedFor())),
        "a vote for %s in term %s would be sent, but the disk has %s",
        candidate,
        term,
        durable);
  }

  static void checkIsSynced(long index, long flushIndex) {
    checkState(
        index <= flushIndex,
        "entry %s would count, but the log is synced only up to %s",
        index,
        flushIndex);
  }

  static void checkIsCommitted(long index, long commitIndex) {
    checkState(
        index <= commitIndex,
        "entry %s would be applied, but the commit index is %s",
        index,
        commitIndex);
  }

  static void checkTruncation(long firstIndex, long commitIndex) {
    checkState(
        firstIndex > commitIndex,
        "entry %s would be removed, but the log is committed up to %s",
        firstIndex,
        commitIndex);
  }

  /**
   * What a node knows of its configurations, as the indexes of their entries; -1 stands for none.
   *
   * @param lastInLog the last one in the log, if that is not before the one in force
   * @param hasOtherEntry whether the log has another entry at its index
   * @param logEnd the last index of the log or of the snapshot
   * @param committed the last one that was applied, or that a snapshot covers
   * @param received the last one that came with a snapshot, which may lie beyond the log
   */
  record Members(
      long inForce,
      long lastInLog,
      boolean hasOtherEntry,
      long logEnd,
      long committed,
      long received) {}

  /** The members in force are the last ones of the log or of its snapshot. */
  static void checkMembers(Members known) {
    checkState(
        known.lastInLog <= known.inForce
            && !known.hasOtherEntry
            && known.inForce >= known.committed
            && known.inForce <= Math.max(known.logEnd, known.received),
        "the members in force are not the last ones of the log or of its snapshot: %s",
        known);
  }
}
