package dev.trivet.files.queue;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A process with the real {@link Appends}, {@link AppendQuorum} and {@link Checkpoints}. Each entry
 * appends a letter of its own to the file, so the content shows any entry that is missing, repeated
 * or out of order. A mount that crashes simply takes no further step.
 */
final class ModelMount {
  final String name;
  final ModelTarget target;
  final List<QueuedChange> entries = new ArrayList<>();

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

  /** The extent for the next entry; null if that is inline. */
  private @Nullable WriteExtentResponse upload;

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
    if (upload == null) {
      steps.add(
          new Step(Event.UPLOAD, name, "uploads an extent", () -> upload = model.extents.upload()));
    }
    if (!isDrained()) {
      steps.add(new Step(Event.CHECKPOINT, name, "sends a checkpoint", this::checkpoint));
    }
    for (long holder : quorum.holders()) {
      String node = model.node(holder).name;
      if (inFlight.containsKey(holder)) {
        steps.add(new Step(Event.TIMEOUT, node, "does not respond in time", () -> fail(holder)));
      } else if (journal.getState() == JournalRecord.State.OPEN && !unsent(holder).isEmpty()) {
        steps.add(new Step(Event.APPEND, node, "is sent an append", () -> append(holder)));
      }
    }
  }

  void write() {
    char letter = model.nextLetter();
    Payload payload =
        new Payload(List.of(new FileRange(0, ByteBuffer.wrap(new byte[] {(byte) letter}))));
    if (upload != null) {
      payload.setExtent(upload, letter);
      upload = null;
    }
    Write.Builder write = Write.newBuilder().setInode(ModelCommands.FILE).setAppend(true);
    QueuedChange entry =
        new QueuedChange(
            List.of(Operation.newBuilder().setWrite(write).build()),
            payload,
            QueuedChange.Listener.NONE,
            null);
    entries.add(entry);
    entry.sequence = entries.size();
    written.append(letter);
  }

  private List<QueuedChange> unsent(long holder) {
    int after = (int) quorum.position(holder, journal.getApplied());
    return Appends.replicable(journal, entries.subList(after, entries.size()));
  }

  private void append(long holder) {
    int after = (int) quorum.position(holder, journal.getApplied());
    JournalAppend request = Appends.of(journal, after, unsent(holder));
    int last = after + request.getEntriesCount();
    long epoch = journal.getEpoch();
    model.extents.noteSent(request);
    String append =
        "append "
            + (after + 1)
            + "-"
            + last
            + " of epoch "
            + epoch
            + " to node "
            + holder
            + (request.getFollowsCommit() ? ", after a commit" : "");
    inFlight.put(holder, append);
    model.network.send(
        append,
        () -> {
          if (model.node(holder).append(request)) {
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
    MergedEntries command = new MergedEntries(entries.subList(committed, committing));
    try {
      if (checkpoints.commit(command.operations(), command.uploadBeganMillis(), committing)
          != null) {
        committed = committing;
      }
      committed += checkpoints.adoptReplayed(entries.subList(committed, entries.size()));
      durable = Math.max(durable, committed);
    } catch (ModelTarget.Waiting _) {
      return;
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.UPLOAD_EXPIRED) {
        command.entries().forEach(entry -> requireNonNull(entry.payload).replaceExtent(target));
      } else {
        Invariant.QUORUM_MAKES_PROGRESS.require(
            e.code() == ErrorCode.SESSION_EXPIRED, "a checkpoint is rejected: " + e.getMessage());
        hasEnded = true;
      }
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
        journal.getApplied(),
        journal.getExtentTerms().getLastLayoutEpoch(),
        upload == null ? "inline" : ExtentId.of(upload.getExtent().getId()));
    for (QueuedChange entry : entries) {
      Collections.addAll(state, entry.encode().hashCode(), entry.inlineBytes());
    }
    quorum.holders().forEach(holder -> state.add(quorum.position(holder, 0)));
    target.describe(state);
  }
}
