package dev.trivet.files.queue;

import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.journals.Journals;
import java.util.ArrayList;
import java.util.List;

/**
 * One run of a cluster and its mounts, which starts with an open journal. Raft is modelled as one
 * committed log, of which each node has applied a prefix. The same choices of steps always give the
 * same run.
 */
final class JournalModel {
  private static final String USER = "a user";

  /** The state after each command that had an effect. */
  final List<LogState> log = new ArrayList<>();

  final List<ModelMount> mounts = new ArrayList<>();
  final ModelNetwork network = new ModelNetwork();
  final ModelChecks checks = new ModelChecks(this);
  final ModelExtents extents = new ModelExtents(this);
  final ModelMembers members;

  private final List<ModelNode> nodes = new ArrayList<>();

  /** The last one is not deposed. */
  private final List<ModelLeader> leaders = new ArrayList<>();

  private char letter = 'a';

  JournalModel(LogState initial, int voters) {
    log.add(initial);
    members = new ModelMembers(this, voters);
    while (nodes.size() < voters) {
      addNode();
    }
    leaders.add(new ModelLeader(this, node(1)));
    ModelMount mount = addMount(ModelCommands.FIRST_SESSION, 0);
    mount.write();
    mount.checkpoint();
    network.drain();
    // No store goes back to before the first epoch.
    log.removeFirst();
    nodes.forEach(ModelNode::start);
    mount.write();
  }

  LogState head() {
    return log.getLast();
  }

  ModelNode node(long id) {
    return nodes.get((int) id - 1);
  }

  long addNode() {
    nodes.add(new ModelNode(nodes.size() + 1L, log));
    return nodes.size();
  }

  char nextLetter() {
    return letter++;
  }

  Outcome commit(Command command) {
    return commit(command, 0);
  }

  Outcome commit(Command command, long elapsedMillis) {
    LogState.Result result = head().apply(command, elapsedMillis);
    if (result.state().hash != head().hash) {
      log.add(result.state());
    }
    leaders.getLast().node.catchUp();
    return result.outcome();
  }

  /** Everything that can happen next. */
  List<Step> steps() {
    List<Step> steps = new ArrayList<>();
    network.addSteps(steps);
    if (network.isBusy()) {
      return steps;
    }
    for (ModelMount mount : mounts) {
      if (!mount.hasEnded) {
        mount.addSteps(steps);
      }
    }
    leaders.forEach(leader -> leader.addSteps(steps));
    for (ModelNode node : nodes) {
      if (!node.isGone) {
        node.addSteps(steps);
        extents.addSweep(steps, node);
        if (node.id != leaders.getLast().node.id) {
          steps.add(new Step(Event.ELECT, node.name, "is elected", () -> elect(node)));
        }
      }
    }
    members.addSteps(steps);
    extents.addSteps(steps);
    addVolumeSteps(steps);
    addSessionSteps(steps);
    return steps;
  }

  private void addVolumeSteps(List<Step> steps) {
    steps.add(
        new Step(
            Event.PASS_TIME,
            "a pause",
            "passes",
            () -> commit(ModelCommands.EXPIRE, Journals.PAUSE_MILLIS)));
    steps.add(
        new Step(
            Event.VOLUME_COMMAND,
            USER,
            "asks for a snapshot",
            () -> copy(ModelCommands.SNAPSHOT, "v@copy")));
    steps.add(
        new Step(
            Event.VOLUME_COMMAND,
            USER,
            "asks for a clone",
            () -> copy(ModelCommands.CLONE, "clone")));
    JournalRecord journal = head().unclosed();
    if (journal != null) {
      steps.add(
          new Step(
              Event.VOLUME_COMMAND,
              USER,
              "asks for a rollback",
              () -> tryIfClosed(ModelCommands.ROLLBACK)));
      steps.add(
          new Step(
              Event.VOLUME_COMMAND,
              USER,
              "asks for a deletion",
              () -> tryIfClosed(ModelCommands.DELETE)));
      if (journal.getState() == JournalRecord.State.OPEN) {
        steps.add(
            new Step(
                Event.SEAL,
                "the leader",
                "proposes a seal",
                () ->
                    network.send(
                        "the seal of epoch " + journal.getEpoch(),
                        () -> commit(ModelCommands.seal(journal)))));
      }
    }
  }

  private void addSessionSteps(List<Step> steps) {
    ModelMount mount = mounts.getLast();
    long session = mount.target.session;
    steps.add(
        new Step(
            Event.END_SESSION,
            mount.name,
            "expires",
            () -> commit(ModelCommands.EXPIRE, 2 * ModelCommands.TTL_MILLIS)));
    steps.add(
        new Step(
            Event.END_SESSION,
            mount.name,
            "has its session closed",
            () -> commit(ModelCommands.closeSession(session))));
    steps.add(new Step(Event.NEW_MOUNT, USER, "asks for another mount", () -> mount(session + 1)));
    if (mount.isDrained()) {
      steps.add(
          new Step(Event.NEW_MOUNT, mount.name, "hands its session over", () -> handOver(mount)));
    }
  }

  private void elect(ModelNode node) {
    leaders.add(new ModelLeader(this, node));
    commit(ModelCommands.TAKE_LEADERSHIP);
  }

  private void copy(Command command, String name) {
    if (tryIfClosed(command)) {
      Invariant.NO_FSYNC_IS_LOST.require(
          head().content(name).equals(head().content(ModelCommands.VOLUME)),
          "a copy differs from its volume");
    }
  }

  private void mount(long session) {
    if (tryIfClosed(ModelCommands.openSession(session))) {
      addMount(session, 0).write();
    }
  }

  private void handOver(ModelMount mount) {
    mount.hasEnded = true;
    addMount(mount.target.session, mount.target.sequence).write();
  }

  private ModelMount addMount(long session, long sequence) {
    mounts.add(new ModelMount(this, "mount " + (mounts.size() + 1), session, sequence));
    return mounts.getLast();
  }

  /**
   * Commits a command that may succeed only if the journal is closed, and returns whether it did.
   */
  private boolean tryIfClosed(Command command) {
    boolean wasClosed = head().unclosed() == null;
    boolean isAccepted = !commit(command).hasRefusal();
    Invariant.OTHERS_WAIT_FOR_CLOSE.require(
        wasClosed || !isAccepted, "the command has ignored the journal");
    return isAccepted;
  }

  /** Runs with the same description have the same futures. */
  String describe() {
    List<Object> state = new ArrayList<>();
    log.forEach(each -> state.add(each.hash));
    network.describe(state);
    members.describe(state);
    extents.describe(state);
    mounts.forEach(mount -> mount.describe(state));
    nodes.forEach(node -> node.describe(state));
    leaders.forEach(leader -> leader.describe(state));
    return state.toString();
  }
}
