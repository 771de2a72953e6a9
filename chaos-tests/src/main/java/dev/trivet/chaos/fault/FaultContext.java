package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Network;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.NodeStatus;
import dev.trivet.chaos.environment.VolumeOwner;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.StatusResponse;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * The context of a fault: the nodes, their leader, and the seeded choice of targets. The same seed
 * chooses the same nodes given the same roles; the cluster decides which node has which role.
 */
public final class FaultContext {
  private final Environment environment;
  private final Random random;
  private final List<ProcessHandle> mounts;
  private final List<VolumeOwner> volumeOwners;

  /** The undo actions for the steps of the last fault, the latest first. */
  private final Deque<InjectedFault.Undo> undos = new ArrayDeque<>();

  public FaultContext(Environment environment, long seed) {
    this(environment, seed, List.of());
  }

  /**
   * @param mounts the workloads' mount processes that may be killed
   */
  public FaultContext(Environment environment, long seed, List<ProcessHandle> mounts) {
    this(environment, seed, mounts, List.of());
  }

  /**
   * @param volumeOwners the workloads whose volumes may be copied
   */
  public FaultContext(
      Environment environment,
      long seed,
      List<ProcessHandle> mounts,
      List<VolumeOwner> volumeOwners) {
    this.volumeOwners = List.copyOf(volumeOwners);
    this.mounts = List.copyOf(mounts);
    this.environment = environment;
    this.random = new Random(seed);
  }

  /**
   * Injects a fault. One that fails halfway or is interrupted leaves no paused node or partition
   * behind.
   */
  public InjectedFault inflict(FaultKind kind) throws IOException, InterruptedException {
    undos.clear();
    try {
      return kind.action().inflict(this);
    } catch (IOException | InterruptedException | RuntimeException e) {
      takeBack(e);
      throw e;
    }
  }

  private void takeBack(Exception reason) throws InterruptedException {
    while (!undos.isEmpty()) {
      try {
        undos.pop().undo();
      } catch (IOException | IllegalStateException | TrivetException e) {
        reason.addSuppressed(e);
      }
    }
  }

  /**
   * Registers how to undo a step of a fault, before the step is taken. If it or the next step
   * fails, nothing else knows of it.
   *
   * @param undo must be harmless if there is nothing to undo
   */
  void willUndo(InjectedFault.Undo undo) {
    undos.push(undo);
  }

  Environment environment() {
    return environment;
  }

  /**
   * The running mounts that may be killed.
   *
   * @throws IllegalStateException if there is none
   */
  List<ProcessHandle> mounts() {
    List<ProcessHandle> running = mounts.stream().filter(ProcessHandle::isAlive).toList();
    if (running.isEmpty()) {
      throw new IllegalStateException("this fault needs the workload postgres or mariadb");
    }
    return running;
  }

  List<VolumeOwner> volumeOwners() {
    return volumeOwners;
  }

  Network network() {
    return environment.network();
  }

  Random random() {
    return random;
  }

  List<Node> nodes() {
    return environment.nodes();
  }

  List<LocalNode> locals() {
    return nodes().stream().map(Node::local).toList();
  }

  /** The node that reports itself as leader; the first one if none does. */
  Node leader() {
    return nodes().stream().filter(FaultContext::leads).findFirst().orElse(nodes().getFirst());
  }

  /** Any that does not lead. */
  Node follower() {
    return pick(others(leader()));
  }

  List<Node> others(Node node) {
    return nodes().stream().filter(other -> !other.equals(node)).toList();
  }

  /** Any, whatever its role. */
  Node any() {
    return pick(nodes());
  }

  List<Node> shuffled() {
    List<Node> shuffled = new ArrayList<>(nodes());
    Collections.shuffle(shuffled, random);
    return shuffled;
  }

  <T> T pick(List<T> among) {
    return among.get(random.nextInt(among.size()));
  }

  /** The highest term that a node reports; 0 if none responds. */
  long term() {
    return nodes().stream()
        .flatMap(node -> status(node).stream())
        .mapToLong(StatusResponse::getRaftTerm)
        .max()
        .orElse(0);
  }

  private static boolean leads(Node node) {
    return status(node).filter(NodeStatus::leads).isPresent();
  }

  /** A node's status; empty if it does not respond. */
  static Optional<StatusResponse> status(Node node) {
    if (!node.isRunning()) {
      return Optional.empty();
    }
    return NodeStatus.at(node.endpoint());
  }
}
