package dev.trivet.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.state.objects.ObjectQueries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A seeded cluster around the real state machine, coordinator, planner and quorum rule. Disks are
 * sets of ids, and nodes fill and sweep them by the rules of docs/adr/0008. Each node sees an old
 * state, and proposals are delayed, reordered, repeated and lost.
 */
final class ModelCluster {
  private static final long HEAL_AFTER_MILLIS = 60_000;
  private static final int MAX_NODES = 6;
  private static final PartitionSizes SIZES = new PartitionSizes(_ -> 1);

  enum Bug {
    NONE,
    /** The outgoing holder unlinks as soon as the move is fenced. */
    EARLY_UNLINK,
    /** An upload goes to the holders of an outdated layout, but its id has the current epoch. */
    STALE_LAYOUT,
    /** The incoming member trusts a scan from before the fence. */
    EARLY_SCAN
  }

  private record State(@Nullable Layout layout, Set<ExtentId> referenced) {}

  private static final class Node {
    final String name;
    final long capacity;
    final Set<ExtentId> disk = new TreeSet<>();

    /** What its sweeper has decided to unlink. The filler waits meanwhile. */
    final Set<ExtentId> unlinking = new TreeSet<>();

    long id;
    int applied;
    boolean isUp = true;
    boolean isDestroyed;
    boolean isVoter;
    boolean isFull;

    Node(String name, long capacity) {
      this.name = name;
      this.capacity = capacity;
      this.id = LayoutMachine.idOf(name);
    }
  }

  private final Random random;
  private final Bug bug;
  private final LayoutMachine machine = new LayoutMachine(FeatureLevel.HIGHEST);
  private final List<State> history = new ArrayList<>(List.of(new State(null, Set.of())));
  private final List<Node> nodes = new ArrayList<>();
  private final List<List<Command>> proposals = new ArrayList<>();
  private final List<ExtentId> uploaded = new ArrayList<>();
  private Coordinator coordinator = new Coordinator(Duration.ZERO);
  private Node leader;
  private long nowMillis;

  ModelCluster(long seed, Bug bug) {
    this.random = new Random(seed);
    this.bug = bug;
    List.of("a", "b", "c").forEach(name -> nodes.add(new Node(name, LayoutMachine.DISK)));
    nodes.forEach(node -> node.isVoter = true);
    leader = nodes.getFirst();
  }

  void run() {
    walk(30);
    commit(List.of(LayoutMachine.create()));
    addNode();
    walk(400);
    settle();
    loseDisk();
    walk(200);
    settle();
  }

  private void walk(int steps) {
    for (int step = 0; step < steps; step++) {
      nowMillis += 1000;
      Node node = any(nodes);
      if (node.isUp) {
        act(node);
      } else {
        node.isUp = !node.isDestroyed && random.nextInt(6) == 0;
      }
      checkTwoCopies();
    }
  }

  private void act(Node node) {
    switch (random.nextInt(20)) {
      case 0, 1, 2 -> upload(node);
      case 3, 4 -> reference();
      case 5, 6, 7 -> node.applied = history.size() - 1;
      case 8, 9, 10, 11 -> deliver();
      case 12, 13 -> lead();
      case 14, 15, 16 -> fill(node, random.nextInt(4) == 0);
      case 17 -> sweep(node);
      default -> disturb(node);
    }
  }

  private void disturb(Node node) {
    switch (random.nextInt(10)) {
      case 0, 1 -> crash(node);
      case 2 -> elect(node);
      case 3 -> addNode();
      case 4 -> propose(LayoutMachine.drain(node.name, random.nextBoolean()));
      case 5 -> propose(LayoutMachine.zone(node.name, "zone" + random.nextInt(4)));
      case 6 -> removeIfDrained(node);
      case 7 -> node.isFull = !node.isFull;
      default ->
          now().referenced.stream().findFirst().ifPresent(id -> propose(LayoutMachine.release(id)));
    }
  }

  /** The store has no write-ahead log, so a restarted node may be behind what it has acted on. */
  private void crash(Node node) {
    node.isUp = false;
    node.unlinking.clear();
    node.applied = random.nextInt(node.applied + 1);
  }

  private void elect(Node node) {
    if (node.isVoter) {
      leader = node;
      coordinator = new Coordinator(Duration.ZERO);
    }
  }

  private void addNode() {
    if (now().layout != null && nodes.size() < MAX_NODES) {
      nodes.add(new Node("n" + nowMillis, LayoutMachine.DISK / 2 * random.nextInt(1, 5)));
    }
  }

  private void removeIfDrained(Node node) {
    LayoutStatus status =
        machine.<@Nullable LayoutStatus>read(
            rows -> new LayoutProgress(_ -> SIZES).status(rows, views()));
    if (status != null
        && status.getMembersList().stream()
            .anyMatch(
                share -> share.getIsDrained() && share.getMember().getName().equals(node.name))) {
      nodes.remove(node);
    }
  }

  /** The server stays dead if the others can heal, and is otherwise replaced under its name. */
  private void loseDisk() {
    Node node = any(nodes);
    crash(node);
    node.disk.clear();
    node.isDestroyed = nodes.size() > Layout.COPIES && random.nextBoolean();
    node.id += node.isDestroyed ? 0 : 1;
  }

  private void upload(Node node) {
    Layout layout = seenBy(node).layout;
    List<Node> reached = new ArrayList<>(nodes);
    reached.removeIf(each -> !each.isUp || random.nextInt(4) == 0);
    ExtentId id = new ExtentId(random.nextLong(), random.nextLong());
    boolean isQuorum = 2 * reached.stream().filter(each -> each.isVoter).count() > voters().size();
    if (layout != null) {
      Partition partition = layout.partition(id.partition());
      id =
          (bug == Bug.STALE_LAYOUT ? machine.layout() : layout)
              .newId(id.partition(), id.high(), id.low());
      reached.removeIf(each -> !partition.destinations().contains(each.name));
      isQuorum = partition.isQuorum(reached.stream().map(each -> each.name).toList());
    }
    for (Node each : reached) {
      each.disk.add(id);
    }
    if (isQuorum) {
      uploaded.add(id);
    }
  }

  private void reference() {
    if (!uploaded.isEmpty()) {
      commit(List.of(LayoutMachine.reference(uploaded.remove(random.nextInt(uploaded.size())))));
    }
  }

  private void propose(Command command) {
    proposals.add(List.of(command));
  }

  private void deliver() {
    if (!proposals.isEmpty()) {
      List<Command> entry = proposals.remove(random.nextInt(proposals.size()));
      if (random.nextInt(10) > 0) {
        commit(entry);
      }
      if (random.nextInt(5) == 0) {
        proposals.add(entry);
      }
    }
  }

  private void commit(List<Command> entry) {
    var _ = machine.applyAll(entry);
    List<ExtentId> referenced =
        machine.read(rows -> ObjectQueries.referencedExtents(rows, null, Integer.MAX_VALUE));
    history.add(new State(machine.maybeLayout(), new TreeSet<>(referenced)));
  }

  /** Returns whether the leader found something to do. */
  private boolean lead() {
    if (!leader.isUp) {
      voters().stream().filter(node -> node.isUp).findFirst().ifPresent(this::elect);
      return true;
    }
    Layout layout = now().layout;
    if (layout == null) {
      return false;
    }
    LayoutCommand command =
        coordinator.next(
            layout,
            new Coordinator.Observation(views(), () -> SIZES, HEAL_AFTER_MILLIS, nowMillis));
    if (command != null) {
      propose(LayoutMachine.command(command));
    }
    VoterChange change = VoterChange.next(layout, views(), leader.name);
    if (change != null) {
      Node node =
          nodes.stream().filter(each -> each.name.equals(change.name())).findAny().orElseThrow();
      switch (change.kind()) {
        case PROMOTE -> node.isVoter = true;
        case DEMOTE -> node.isVoter = false;
        case TRANSFER_LEADERSHIP -> elect(node);
      }
    }
    return command != null || change != null;
  }

  /** Members claim to have no old uploads, so that fences come at the worst time. */
  private List<MemberView> views() {
    return nodes.stream()
        .map(node ->
            new MemberView(
                node.name,
                node.id,
                node.isVoter,
                node.isUp
                    ? new MemberView.Report(
                        node.capacity,
                        node.isFull ? 0 : node.capacity,
                        Long.MAX_VALUE,
                        node.applied,
                        node.isFull ? "NO_SPACE" : "")
                    : null))
        .toList();
  }

  private void fill(Node node, boolean alsoRepairs) {
    State seen = seenBy(node);
    if (seen.layout == null || !node.unlinking.isEmpty()) {
      return;
    }
    Set<Integer> incomplete = new HashSet<>();
    for (ExtentId id : seen.referenced) {
      Partition partition = seen.layout.partition(id.partition());
      boolean isWanted =
          alsoRepairs ? partition.isStoredBy(node.name) : partition.incoming().equals(node.name);
      if (isWanted && copies(id).anyMatch(source -> source.isUp)) {
        node.disk.add(id);
      } else {
        incomplete.add(id.partition());
      }
    }
    List<Command> finished =
        seen.layout.partitions().stream()
            .filter(
                each -> each.incoming().equals(node.name) && !incomplete.contains(each.number()))
            .filter(each -> each.isFenced() || bug == Bug.EARLY_SCAN)
            .map(each -> each.finishMove(node.id))
            .toList();
    if (!finished.isEmpty()) {
      proposals.add(finished);
    }
  }

  /**
   * Carries out its last decision, which may be old by now, and makes the next after a read
   * barrier.
   */
  private void sweep(Node node) {
    node.disk.removeAll(node.unlinking);
    node.unlinking.clear();
    node.applied = history.size() - 1;
    if (now().layout == null) {
      return;
    }
    for (ExtentId id : now().referenced) {
      Partition partition = machine.layout().partition(id.partition());
      boolean isConfirmed =
          copies(id).filter(each -> each.isUp && partition.holders().contains(each.name)).count()
              == Layout.COPIES;
      boolean isEarly =
          bug == Bug.EARLY_UNLINK && partition.isFenced() && partition.outgoing().equals(node.name);
      if (node.disk.contains(id)
          && (isEarly || (isConfirmed && !partition.isStoredBy(node.name)))) {
        node.unlinking.add(id);
      }
    }
  }

  /** Ends the faults, and lets the cluster come to rest. */
  private void settle() {
    nodes.forEach(node -> node.isUp = !node.isDestroyed);
    nodes.forEach(node -> node.isFull = false);
    while (!uploaded.isEmpty()) {
      reference();
    }
    int idle = 0;
    for (int round = 0; idle < 4; round++) {
      assertThat(round).as("rounds until the cluster is at rest").isLessThan(100);
      nowMillis += HEAL_AFTER_MILLIS;
      boolean isSweeping = nodes.stream().anyMatch(node -> !node.unlinking.isEmpty());
      idle = lead() || !proposals.isEmpty() || isSweeping ? 0 : idle + 1;
      proposals.forEach(this::commit);
      proposals.clear();
      checkTwoCopies();
      nodes.stream()
          .filter(node -> node.isUp)
          .forEach(node -> {
            sweep(node);
            fill(node, true);
          });
      if (idle == 4
          && Planner.plan(machine.layout()).irreplaceable().stream()
              .anyMatch(LayoutMember::getIsAway)) {
        // The status asks for another server, and the operator adds one.
        nodes.add(new Node("spare" + nowMillis, LayoutMachine.DISK));
        idle = 0;
      }
    }
    checkAtRest();
  }

  private void checkTwoCopies() {
    Layout layout = now().layout;
    for (ExtentId id : now().referenced) {
      long held =
          copies(id)
              .filter(node ->
                  layout == null || layout.partition(id.partition()).holders().contains(node.name))
              .count();
      if (held < 2) {
        throw new AssertionError("extent " + id + " is on fewer than two of its holders' disks");
      }
    }
  }

  private void checkAtRest() {
    Layout layout = machine.layout();
    Domains domains = new Domains(layout);
    assertThat(Planner.plan(layout).moves()).isEmpty();
    assertThat(layout.partitions())
        .allMatch(each ->
            !each.isMoving()
                && each.holders().stream().map(domains::of).distinct().count() == Layout.COPIES);
    assertThat(voters())
        .hasSize(3)
        .allMatch(node -> node.isUp)
        .extracting(node -> domains.of(node.name))
        .doesNotHaveDuplicates();
    for (ExtentId id : now().referenced) {
      assertThat(copies(id).map(node -> node.name))
          .containsExactlyInAnyOrderElementsOf(layout.partition(id.partition()).holders());
    }
  }

  private Stream<Node> copies(ExtentId id) {
    return nodes.stream().filter(node -> node.disk.contains(id));
  }

  private List<Node> voters() {
    return nodes.stream().filter(node -> node.isVoter).toList();
  }

  private State now() {
    return history.getLast();
  }

  private State seenBy(Node node) {
    return history.get(node.applied);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
