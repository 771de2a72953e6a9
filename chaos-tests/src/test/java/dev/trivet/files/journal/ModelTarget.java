package dev.trivet.files.queue;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.journals.Journals;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets the blocking {@link Checkpoints} run in steps. A call that has no response yet sends its
 * command and throws {@link Waiting}. When the response arrives, the caller starts again, and gets
 * the responses so far. That works because it changes nothing before its last call.
 */
final class ModelTarget implements CheckpointTarget {
  static final class Waiting extends RuntimeException {
    private static final long serialVersionUID = 1;

    Waiting() {
      super(null, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    }
  }

  final long session;

  /** The number of the last mutation that has a response. */
  long sequence;

  private final JournalModel model;
  private final Runnable resume;
  private final List<Outcome> responses = new ArrayList<>();
  private int used;

  ModelTarget(JournalModel model, long session, long sequence, Runnable resume) {
    this.model = model;
    this.session = session;
    this.sequence = sequence;
    this.resume = resume;
  }

  /** Before the caller starts again. */
  void rewind() {
    used = 0;
  }

  /** After the caller has returned. */
  void finish() {
    responses.clear();
  }

  @Override
  public MutateResponse commit(
      List<Operation> operations, long uploadBeganMillis, JournalCheckpoint checkpoint) {
    if (used == responses.size()) {
      send(
          MutateVolume.newBuilder()
              .setSessionId(session)
              .setSequence(sequence + 1)
              .addAllOperations(operations)
              .setUploadBeganMillis(uploadBeganMillis)
              .setCheckpoint(checkpoint)
              .setVoters(model.members.oldestView())
              .build());
      throw new Waiting();
    }
    Outcome outcome = responses.get(used++);
    if (outcome.hasRefusal()) {
      throw ErrorCode.valueOf(outcome.getRefusal().getCode())
          .exception(outcome.getRefusal().getMessage());
    }
    MutateResponse.Builder response =
        MutateResponse.newBuilder().addAllResults(outcome.getMutate().getResultsList());
    if (outcome.getMutate().hasJournal()) {
      response.setJournal(outcome.getMutate().getJournal());
    }
    return response.build();
  }

  @Override
  public List<OperationResult> commit(List<Operation> operations, long uploadBeganMillis) {
    return commit(operations, uploadBeganMillis, JournalCheckpoint.getDefaultInstance())
        .getResultsList();
  }

  private void send(MutateVolume mutation) {
    JournalCheckpoint checkpoint = mutation.getCheckpoint();
    String name = "mutation " + session + "/" + mutation.getSequence();
    model.network.send(
        name
            + " (epoch "
            + checkpoint.getEpoch()
            + ", entries "
            + (checkpoint.getAfter() + 1)
            + "-"
            + checkpoint.getLast()
            + ", voters at "
            + mutation.getVoters().getLogIndex()
            + ")",
        () -> {
          Outcome outcome = model.commit(Command.newBuilder().setMutateVolume(mutation).build());
          model.network.send(
              "the outcome of " + name + " at index " + model.head().journals.index(),
              () -> receive(mutation.getSequence(), outcome));
        });
  }

  /**
   * A mutation that waits for a journal is repeated with its number, as one without a response is.
   */
  private void receive(long number, Outcome outcome) {
    if (number == sequence + 1 && !Journals.isWaiting(outcome)) {
      sequence = number;
      responses.add(outcome);
      resume.run();
    }
  }

  void describe(List<Object> state) {
    Collections.addAll(state, session, sequence, responses.size());
  }

  @Override
  public boolean supportsJournals() {
    return true;
  }

  @Override
  public @Nullable Attributes reload(long inode, long logIndex) {
    return null;
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void fence(RuntimeException cause) {
    throw cause;
  }
}
