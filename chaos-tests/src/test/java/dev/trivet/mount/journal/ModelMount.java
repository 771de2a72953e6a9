package dev.trivet.mount.journal;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A process with the real {@link AppendQuorum} and {@link Checkpoints}. Each entry appends a letter
 * of its own to the file, so the content shows any entry that is missing, repeated or out of order.
 * A mount that crashes simply takes no further step.
 */
final class ModelMount {
  final String name;
  final ModelTarget target;
  final List<JournalEntry> entries = new ArrayList<>();

  /** The letters of its entries. */
  final StringBuilder written = new StringBuilder();

  /** The last entry whose fsync has returned. */
  long durable;

  /** It has learnt that it is fenced, or has handed its session over. */
  boolean hasEnded;

  private final JournalModel model;
  private final Checkpoints checkpoints;
  private JournalRecord journal = JournalRecord.getDefaultInstance();
  private AppendQuorum quorum = new AppendQuorum(journal);

  /** By holder, the append whose response is awaited. */
  private final Map<Long, String> inFlight = new TreeMap<>();

  private int committed;

  /** The last entry of the checkpoint in progress; 0 if there is none. */
  private int committing;

  ModelMount(JournalModel model, String name, long session, long sequence) {
    this.model = model;
    this.name = name;
    this.target = new ModelTarget(model, session, sequence, this::checkpoint);
    this.checkpoints = new Checkpoints(target, () -> true, this::learn);
  }

  boolean isDrained() {
    return committed == entries.size();
  }

  void addSteps(List<Step> steps) {
    steps.add(new Step(Event.WRITE, name, "writes", this::write));
    if (!isDrained()) {
      steps.add(new Step(Event.CHECKPOINT, name, "sends a checkpoint", this::checkpoint));
    }
    for (long holder : quorum.holders()) {
      String node = model.node(holder).name;
      if (inFlight.containsKey(holder)) {
        steps.add(new Step(Event.TIMEOUT, node, "does not respond in time", () -> fail(holder)));
      } else if (journal.getState() == JournalRecord.State.OPEN
          && quorum.position(holder, journal.getApplied()) < entries.size()) {
        steps.add(new Step(Event.APPEND, node, "is sent an append", () -> append(holder)));
      }
    }
  }

  void write() {
    char letter = model.nextLetter();
    Slice.Builder slice =
        Slice.newBuilder().setLength(1).setInline(ByteString.copyFromUtf8(String.valueOf(letter)));
    Write.Builder write =
        Write.newBuilder().setInode(ModelCommands.FILE).setAppend(true).addSlices(slice);
    JournalEntry entry =
        new JournalEntry(
            List.of(Operation.newBuilder().setWrite(write).build()),
            null,
            JournalEntry.Listener.NONE,
            null);
    entries.add(entry);
    entry.sequence = entries.size();
    written.append(letter);
  }

  private void append(long holder) {
    int after = (int) quorum.position(holder, journal.getApplied());
    int last = entries.size();
    long epoch = journal.getEpoch();
    JournalAppend.Builder request =
        JournalAppend.newBuilder()
            .setVolumeId(journal.getVolumeId())
            .setSessionId(journal.getSessionId())
            .setEpoch(epoch)
            .setFirst(after + 1L);
    entries.subList(after, last).forEach(entry -> request.addEntries(entry.encode()));
    String append =
        "append " + (after + 1) + "-" + last + " of epoch " + epoch + " to node " + holder;
    inFlight.put(holder, append);
    model.network.send(
        append,
        () -> {
          if (model.node(holder).append(request.build())) {
            respond(
                holder, append, "the acknowledgement of ", () -> acknowledge(holder, epoch, last));
          } else {
            respond(holder, append, "the rejection of ", () -> fail(holder));
          }
        });
  }

  private void respond(long holder, String append, String kind, Runnable receive) {
    model.network.send(
        kind + append,
        () -> {
          if (inFlight.remove(holder, append) && quorum.holders().contains(holder)) {
            receive.run();
          }
        });
  }

  private void acknowledge(long holder, long epoch, long last) {
    quorum.acknowledge(holder, epoch, last);
    durable = Math.max(durable, quorum.durable());
  }

  private void fail(long holder) {
    inFlight.remove(holder);
    quorum.reset(holder);
  }

  /** Begins a checkpoint, or continues the one in progress. */
  void checkpoint() {
    if (committing == 0) {
      committing = entries.size();
    }
    target.rewind();
    try {
      if (checkpoints.commit(
              new MergedEntries(entries.subList(committed, committing)).operations(), 0, committing)
          != null) {
        committed = committing;
      }
      committed += checkpoints.adoptReplayed(entries.subList(committed, entries.size()));
      durable = Math.max(durable, committed);
    } catch (ModelTarget.Waiting _) {
      return;
    } catch (TrivetException e) {
      Invariant.QUORUM_MAKES_PROGRESS.require(
          e.code() == ErrorCode.SESSION_EXPIRED, "a checkpoint is rejected: " + e.getMessage());
      hasEnded = true;
    }
    committing = 0;
    target.finish();
  }

  private void learn(JournalRecord reported) {
    journal = reported;
    if (reported.getEpoch() != quorum.epoch()) {
      quorum = new AppendQuorum(reported);
      model.checks.claim(reported.getEpoch(), this);
    }
  }

  void describe(List<Object> state) {
    Collections.addAll(
        state,
        written,
        durable,
        hasEnded,
        committed,
        committing,
        inFlight,
        journal.getEpoch(),
        journal.getState(),
        journal.getApplied());
    quorum.holders().forEach(holder -> state.add(quorum.position(holder, 0)));
    target.describe(state);
  }
}
