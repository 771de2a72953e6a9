package dev.trivet.files.queue;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Strings;
import com.google.common.collect.Sets;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The invariants that involve more than one holder. {@link ModelNode} checks the others. */
final class ModelChecks {
  /** More than a replay and a mount need when nothing fails. */
  private static final int MAX_ATTEMPTS = 8;

  private final JournalModel model;
  private final Map<Long, ModelMount> writers = new HashMap<>();

  ModelChecks(JournalModel model) {
    this.model = model;
  }

  void claim(long epoch, ModelMount mount) {
    Invariant.NUMBER_IDENTIFIES_CHANGE.require(
        writers.put(epoch, mount) == null, "an epoch is opened twice");
  }

  void checkTail(JournalPosition position, JournalTail tail) {
    for (int i = 0; i < tail.getEntriesCount(); i++) {
      List<QueuedChange> entries = requireNonNull(writers.get(position.getEpoch())).entries;
      int index = (int) position.getApplied() + i;
      Invariant.NUMBER_IDENTIFIES_CHANGE.require(
          index < entries.size() && entries.get(index).encode().equals(tail.getEntries(i)),
          "a tail differs from what the mount wrote");
    }
  }

  /** The file must consist of a prefix of each mount's entries, in the order of the mounts. */
  void checkState() {
    model.extents.check();
    JournalRecord journal = model.head().unclosed();
    String rest = model.head().content(ModelCommands.VOLUME);
    for (ModelMount mount : model.mounts) {
      int stored = Strings.commonPrefix(rest, mount.written).length();
      rest = rest.substring(stored);
      if (journal != null && mount.equals(writers.get(journal.getEpoch()))) {
        Invariant.STORE_IS_PREFIX.require(
            stored == journal.getApplied(), "the file does not end at the applied entry");
      } else {
        Invariant.NO_FSYNC_IS_LOST.require(
            stored >= mount.durable, "a closed journal lacks an fsynced entry");
      }
    }
    Invariant.STORE_IS_PREFIX.require(rest.isEmpty(), "entries are repeated or out of order");
    if (journal != null) {
      journal.getHoldersList().forEach(holder -> model.node(holder).checkDisk(journal));
      int changes =
          Sets.symmetricDifference(
                  Set.copyOf(journal.getHoldersList()), Set.copyOf(model.members.voters()))
              .size();
      Invariant.OTHERS_WAIT_FOR_CLOSE.require(
          changes <= 1, "the holders are two changes behind the voters");
    }
  }

  /**
   * Ends the run: a majority alone must close the journal, and each mount that is not fenced must
   * then commit the rest.
   */
  void checkProgress(int choiceOfMajority) {
    model.network.drain();
    List<Long> majority = model.members.majority(choiceOfMajority);
    close(majority);
    for (ModelMount mount : model.mounts) {
      for (int attempt = 0; !mount.hasEnded && !mount.isDrained(); attempt++) {
        Invariant.QUORUM_MAKES_PROGRESS.require(attempt < MAX_ATTEMPTS, "a mount cannot commit");
        mount.checkpoint();
        model.network.drain();
        checkState();
      }
    }
  }

  private void close(List<Long> majority) {
    ModelLeader leader = new ModelLeader(model, model.node(majority.getFirst()));
    for (int attempt = 0; model.head().unclosed() != null; attempt++) {
      JournalRecord journal = requireNonNull(model.head().unclosed());
      Invariant.QUORUM_MAKES_PROGRESS.require(attempt < MAX_ATTEMPTS, "the journal stays unclosed");
      if (journal.getState() == JournalRecord.State.OPEN) {
        model.commit(ModelCommands.seal(journal));
      } else {
        leader.recover(journal, majority);
      }
    }
    checkState();
  }
}
