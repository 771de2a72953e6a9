package dev.trivet.files.queue;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalRecord.State;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Commits commands as checkpoints of the replicated journal, and opens one when it is wanted.
 *
 * <p>The cluster may seal the journal at any time, for a snapshot for example, and the leader then
 * commits entries too. The next checkpoint is rejected, and the mount learns how far the leader has
 * come. Confined to the sender's thread, but others may read it while the {@link CommandWindow} is
 * open.
 */
final class Checkpoints {
  private final CheckpointTarget target;
  private final BooleanSupplier isWanted;
  private final Consumer<JournalRecord> onChange;

  /** As last reported. */
  private JournalRecord journal = JournalRecord.getDefaultInstance();

  private long logIndex;

  Checkpoints(CheckpointTarget target, BooleanSupplier isWanted, Consumer<JournalRecord> onChange) {
    this.target = target;
    this.isWanted = isWanted;
    this.onChange = onChange;
  }

  /**
   * As {@link CommitTarget#commit}, for the entries up to {@code last} that are not applied.
   *
   * @return null if nothing was committed, because the leader has replayed some of them
   */
  @Nullable List<OperationResult> commit(
      List<Operation> operations, long uploadBeganMillis, long last) {
    JournalCheckpoint.Builder checkpoint =
        JournalCheckpoint.newBuilder()
            .setLast(last)
            .setOpen(isWanted.getAsBoolean() && target.supportsJournals());
    if (journal.getState() == State.OPEN || journal.getState() == State.SEALED) {
      checkpoint.setEpoch(journal.getEpoch()).setAfter(journal.getApplied());
    } else if (!checkpoint.getOpen()) {
      return target.commit(operations, uploadBeganMillis);
    }
    try {
      return learn(target.commit(operations, uploadBeganMillis, checkpoint.build()));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.PRECONDITION_FAILED || checkpoint.getEpoch() == 0) {
        throw e;
      }
      var _ =
          learn(
              target.commit(
                  List.of(), 0, checkpoint.setLast(checkpoint.getAfter()).clearOpen().build()));
      if (journal.getApplied() == checkpoint.getAfter()) {
        throw e;
      }
      return null;
    }
  }

  /** Whether the entries from this one on would be committed without a checkpoint. */
  boolean isIdleFrom(long sequence) {
    return journal.getState() != State.OPEN
        && journal.getState() != State.SEALED
        && sequence > journal.getApplied()
        && !(isWanted.getAsBoolean() && target.supportsJournals());
  }

  private List<OperationResult> learn(MutateResponse response) {
    if (response.hasJournal()) {
      journal = response.getJournal();
      logIndex = response.getLogIndex();
      onChange.accept(journal);
    }
    return response.getResultsList();
  }

  /**
   * Reports those of some uncommitted entries as committed that the leader has replayed.
   *
   * @return how many of the first entries that were
   */
  int adoptReplayed(List<QueuedChange> entries) {
    Map<Long, OperationResult> files = new HashMap<>();
    int count = 0;
    for (; count < entries.size() && entries.get(count).sequence <= journal.getApplied(); count++) {
      QueuedChange entry = entries.get(count);
      SetAttributes change = entry.operations.getFirst().getSetAttributes();
      long inode = change.hasSizeBytes() ? change.getInode() : entry.write().getInode();
      entry.committed(
          inode == 0
              ? OperationResult.getDefaultInstance()
              : files.computeIfAbsent(inode, this::reload));
    }
    return count;
  }

  private OperationResult reload(long inode) {
    Attributes stored = target.reload(inode, logIndex);
    return stored == null
        ? OperationResult.getDefaultInstance()
        : OperationResult.newBuilder().setAttributes(stored).build();
  }
}
