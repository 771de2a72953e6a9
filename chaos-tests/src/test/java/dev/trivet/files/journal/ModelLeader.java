package dev.trivet.files.queue;

import dev.trivet.journal.JournalReplay;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.log.Outcome;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Gives the real {@link JournalReplay} the tails of any subset of the holders. A deposed leader
 * continues, and its commands still reach the log.
 */
final class ModelLeader {
  final ModelNode node;
  private final JournalModel model;
  private final String name;
  private final Set<Long> asked = new TreeSet<>();
  private final Map<Long, JournalTail> tails = new TreeMap<>();

  /** As it was when the current attempt began. */
  private @Nullable JournalRecord journal;

  ModelLeader(JournalModel model, ModelNode node) {
    this.model = model;
    this.node = node;
    this.name = "leader " + node.id;
  }

  void addSteps(List<Step> steps) {
    JournalRecord known = node.view().unclosed();
    JournalRecord current = journal;
    if (current == null) {
      if (known != null && known.getState() == JournalRecord.State.SEALED) {
        steps.add(new Step(Event.RECOVER, name, "begins to read tails", () -> journal = known));
      }
      return;
    }
    for (long holder : current.getHoldersList()) {
      if (!asked.contains(holder)) {
        steps.add(
            new Step(
                Event.CONTINUE,
                model.node(holder).name,
                "is asked for its tail",
                () -> ask(current, holder)));
      }
    }
    if (!asked.isEmpty()) {
      steps.add(
          new Step(Event.CONTINUE, name, "acts on the tails that it has", () -> act(current)));
    }
  }

  /** A whole attempt without faults, in which only these members respond. */
  void recover(JournalRecord sealed, List<Long> reachable) {
    journal = sealed;
    sealed.getHoldersList().stream()
        .filter(reachable::contains)
        .forEach(holder -> ask(sealed, holder));
    model.network.drain();
    act(sealed);
    model.network.drain();
  }

  private void ask(JournalRecord sealed, long holder) {
    asked.add(holder);
    JournalPosition position = JournalReplay.positionOf(sealed);
    String request = name + "'s request to node " + holder + at(sealed);
    model.network.send(
        request,
        () -> {
          JournalTail tail = model.node(holder).tail(position);
          model.checks.checkTail(position, tail);
          model.network.send(
              "the response (" + summary(tail) + ") to " + request,
              () -> {
                if (journal != null && position.equals(JournalReplay.positionOf(journal))) {
                  tails.put(holder, tail);
                }
              });
        });
  }

  private void act(JournalRecord sealed) {
    var _ =
        new JournalReplay(command -> propose(command, sealed), model.extents::areStored)
            .step(sealed, tails.values());
    journal = null;
    asked.clear();
    tails.clear();
  }

  /** Reports success at once, and checks later that it was one. */
  private Outcome propose(JournalCommand command, JournalRecord sealed) {
    String kind =
        command.hasReplay()
            ? "the replay of " + command.getReplay().getEntriesCount()
            : "the close";
    model.network.send(
        kind + at(sealed),
        () -> {
          Outcome outcome = model.commit(ModelCommands.of(command));
          Invariant.QUORUM_MAKES_PROGRESS.require(
              !outcome.hasRefusal(), outcome.getRefusal().getMessage());
        });
    return Outcome.getDefaultInstance();
  }

  private static String at(JournalRecord journal) {
    return " after entry " + journal.getApplied() + " of epoch " + journal.getEpoch();
  }

  private static String summary(JournalTail tail) {
    return tail.getIsEnd() ? "end" : tail.getEntriesCount() + " entries";
  }

  void describe(List<Object> state) {
    Collections.addAll(state, name, journal == null ? "idle" : at(journal), asked);
    tails.forEach((holder, tail) -> Collections.addAll(state, holder, summary(tail)));
  }
}
