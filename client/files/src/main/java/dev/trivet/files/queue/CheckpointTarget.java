package dev.trivet.files.queue;

import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.journal.JournalCheckpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The cluster, as a queue needs it that may be replicated. */
public interface CheckpointTarget extends CommitTarget {
  /** Whether this mount may use a replicated journal. Does not block. */
  boolean supportsJournals();

  /** As {@link #commit(List, long)}, with a checkpoint. */
  MutateResponse commit(
      List<Operation> operations, long uploadBeganMillis, JournalCheckpoint checkpoint);

  /**
   * Drops what is cached of a file's stored content, which the leader's replay has changed.
   *
   * @param logIndex at or after the replay
   * @return the stored attributes; null if the file is gone
   */
  @Nullable Attributes reload(long inode, long logIndex);
}
