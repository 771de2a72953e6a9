package dev.trivet.files.queue;

import static java.util.Objects.requireNonNull;

import dev.trivet.proto.journal.JournalVoters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** The voters, their changes and their losses of data. A majority of them always keeps its data. */
final class ModelMembers {
  private static final String SUBJECT = "a membership change";

  private enum Phase {
    IDLE,
    SEALED,
    CLOSED
  }

  private final JournalModel model;

  /** By the place in the log from which a node knows them. */
  private final NavigableMap<Integer, List<Long>> configurations = new TreeMap<>();

  private Phase phase = Phase.IDLE;

  ModelMembers(JournalModel model, int count) {
    this.model = model;
    configurations.put(0, LongStream.rangeClosed(1, count).boxed().toList());
  }

  List<Long> voters() {
    return configurations.lastEntry().getValue();
  }

  /** The voters as the voter that lags most would name them in a mutation. */
  JournalVoters oldestView() {
    ModelNode node =
        voters().stream()
            .map(model::node)
            .filter(each -> !each.isGone)
            .min(Comparator.comparingInt(ModelNode::applied))
            .orElseThrow();
    return JournalVoters.newBuilder()
        .setLogIndex(node.view().journals.index())
        .addAllIds(requireNonNull(configurations.floorEntry(node.applied())).getValue())
        .build();
  }

  /** One of the smallest majorities whose members have lost nothing. */
  List<Long> majority(int choice) {
    List<Long> intact = new ArrayList<>(voters());
    intact.removeIf(id -> model.node(id).hasLostData);
    Collections.rotate(intact, choice);
    return intact.subList(0, voters().size() / 2 + 1);
  }

  void addSteps(List<Step> steps) {
    for (long id : voters()) {
      ModelNode node = model.node(id);
      if (!node.hasLostData && 2 * intactBeside(id) > voters().size()) {
        steps.add(new Step(Event.LOSE_DATA, node.name, "loses its disk", node::loseDisk));
        if (node.disk.manifest().getCount() > 0) {
          steps.add(new Step(Event.LOSE_DATA, node.name, "loses a segment", node::loseSegment));
        }
      }
      if (phase == Phase.CLOSED && 2 * intactBeside(id) > voters().size() - 1) {
        steps.add(
            new Step(
                Event.CONTINUE, node.name, "is removed", () -> change(next -> next.remove(id))));
      }
    }
    if (phase == Phase.IDLE) {
      steps.add(new Step(Event.CHANGE_MEMBERS, SUBJECT, "seals all journals", this::begin));
    } else if (phase == Phase.CLOSED) {
      steps.add(
          new Step(
              Event.CONTINUE,
              SUBJECT,
              "adds a voter",
              () -> change(next -> next.add(model.addNode()))));
    } else if (model.head().unclosed() == null) {
      steps.add(
          new Step(
              Event.CONTINUE, SUBJECT, "finds all journals closed", () -> phase = Phase.CLOSED));
    }
  }

  private int intactBeside(long excluded) {
    int count = 0;
    for (long id : voters()) {
      count += id == excluded || model.node(id).hasLostData ? 0 : 1;
    }
    return count;
  }

  private void begin() {
    model.commit(ModelCommands.SEAL_ALL);
    phase = Phase.SEALED;
  }

  private void change(Consumer<List<Long>> edit) {
    List<Long> next = new ArrayList<>(voters());
    edit.accept(next);
    configurations.put(model.log.size(), next);
    model.log.add(model.head());
    phase = Phase.IDLE;
  }

  void describe(List<Object> state) {
    Collections.addAll(state, phase, configurations);
  }
}
