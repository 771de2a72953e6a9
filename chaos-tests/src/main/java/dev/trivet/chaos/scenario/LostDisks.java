package dev.trivet.chaos.scenario;

import dev.trivet.chaos.control.ClusterCommands;
import dev.trivet.chaos.control.ClusterCommands.Outcome;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.NodeReport;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.workload.ledger.BlobWorkload;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.chaos.workload.ledger.Workload;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Wipes one node's disk after another under load. A wiped node must not count towards a majority
 * under its old identity; {@code cluster add} makes it a voter again, and its vote must then count.
 * The leadership is transferred between rounds. Exits with 7 if a check fails.
 */
public final class LostDisks {
  private static final Duration READY = Duration.ofMinutes(3);
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final long SETTLE_MILLIS = 500;

  /** More acknowledgements than can have been in flight before. */
  private static final int MORE = 20;

  private static final long SILENCE_MILLIS = 3_000;
  private static final String WAITING = "WAITING";
  private static final String LEARNER = "LEARNER";
  private static final String VOTER = "VOTER";

  private final LocalCluster cluster;
  private final ClusterCommands commands;
  private final Workload keys;
  private final Workload blobs;
  private final List<String> broken = new ArrayList<>();

  LostDisks(LocalCluster cluster, Workload keys, Workload blobs) {
    this.cluster = cluster;
    this.commands = new ClusterCommands(cluster);
    this.keys = keys;
    this.blobs = blobs;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    if (arguments.length != 2) {
      System.err.println("usage: trivet chaos lost-disks ROUNDS DIR");
      System.exit(2);
    }
    Path directory = Files.createDirectories(Path.of(arguments[1]));
    List<String> broken;
    try (LocalCluster cluster = LocalCluster.at(directory, 3, List.of())) {
      cluster.startAll();
      cluster.awaitReady(READY);
      try (Workload keys = new KeyWorkload(cluster.endpoints());
          Workload blobs = new BlobWorkload(cluster.endpoints())) {
        broken = new LostDisks(cluster, keys, blobs).run(Integer.parseInt(arguments[0]));
      } catch (IllegalStateException e) {
        NodeReport.print(cluster);
        throw e;
      }
    }
    Verdict.end(broken);
  }

  List<String> run(int rounds) throws IOException, InterruptedException {
    keys.start();
    blobs.start();
    for (int round = 0; round < rounds; round++) {
      NodeProcess victim = cluster.nodes().get(round % cluster.nodes().size());
      lose(victim);
      String before = voterIncarnation(victim);
      cluster.start(victim);
      await(victim.name() + " is waiting to join", member -> is(member, victim, WAITING));
      mustNotCount(victim);
      expectRefused("a node that only waits", "promote", victim.name());
      commands.await(LIMIT, "add", victim.name());
      await(
          victim.name() + " is a voter",
          member -> is(member, victim, VOTER) && !member.getIncarnation().equals(before));
      commands.await(LIMIT, "status", "--wait-whole", "60");
      mustCount(victim);
      commands.await(LIMIT, "transfer-leader", victim.name());
      await(victim.name() + " leads", member -> is(member, victim, VOTER) && member.getIsLeader());
      System.out.printf(
          "round %d: %s lost its disk, waited, was admitted with its vote, leads%n",
          round + 1, victim.name());
    }
    removeAndAdmit(cluster.nodes().getFirst());
    for (Workload workload : List.of(keys, blobs)) {
      workload.stop();
      List<String> found = workload.check();
      System.out.println(workload.summary(found));
      broken.addAll(found);
    }
    return broken;
  }

  /**
   * Removes a member permanently, and later adds a new node of that name in steps, as an operator
   * does.
   */
  private void removeAndAdmit(NodeProcess node) throws IOException, InterruptedException {
    commands.await(LIMIT, "remove", node.name());
    Waiting.until(node.name() + " ends", LIMIT, () -> !node.isRunning());
    Directories.deleteTree(node.directory());
    cluster.start(node);
    await(node.name() + " is waiting to join", member -> is(member, node, WAITING));
    commands.await(LIMIT, "add", "--learner", node.name());
    await(node.name() + " is a learner", member -> is(member, node, LEARNER));
    commands.await(LIMIT, "promote", node.name());
    commands.await(LIMIT, "status", "--wait-whole", "60");
    mustCount(node);
    System.out.println(node.name() + " was removed, ended, and came back as another");
  }

  private void lose(NodeProcess victim) throws IOException, InterruptedException {
    victim.kill();
    Directories.deleteTree(victim.directory());
  }

  /**
   * With one of the other two gone there is one voter left of three: nothing may be acknowledged.
   */
  private void mustNotCount(NodeProcess wiped) throws IOException, InterruptedException {
    NodeProcess other = otherThan(wiped);
    other.kill();
    // What the two committed earlier may still be acknowledged.
    Thread.sleep(SETTLE_MILLIS);
    int before = keys.ledger().count();
    Thread.sleep(SILENCE_MILLIS);
    if (keys.ledger().count() > before) {
      broken.add("keys were acknowledged by one voter and " + wiped.name() + ", which has no vote");
    }
    if (wiped.isReady()) {
      broken.add(wiped.name() + " calls itself ready and belongs to no cluster");
    }
    cluster.start(other);
    awaitReady(other);
    awaitMore("two voters are back");
  }

  /** With one of the other two gone, this one's vote is needed for each write. */
  private void mustCount(NodeProcess voter) throws IOException, InterruptedException {
    NodeProcess other = otherThan(voter);
    other.kill();
    awaitMore("one of two voters is " + voter.name());
    cluster.start(other);
    awaitReady(other);
  }

  private void awaitMore(String why) throws InterruptedException {
    for (Workload workload : List.of(keys, blobs)) {
      int before = workload.ledger().count();
      Waiting.until(
          workload.name() + " are acknowledged, for " + why,
          LIMIT,
          () -> workload.ledger().count() > before + MORE);
    }
  }

  private static void awaitReady(NodeProcess node) throws InterruptedException {
    Waiting.until(node.name() + " is ready", READY, node::isReady);
  }

  private void expectRefused(String what, String... arguments)
      throws IOException, InterruptedException {
    Outcome outcome = commands.run(arguments);
    if (outcome.isDone()) {
      broken.add(what + " was accepted for: cluster " + String.join(" ", arguments));
    }
  }

  private NodeProcess otherThan(NodeProcess node) {
    return cluster.nodes().stream().filter(other -> other != node).findFirst().orElseThrow();
  }

  private String voterIncarnation(NodeProcess node) throws InterruptedException {
    return await(node.name() + " is known", member -> is(member, node, VOTER)).getIncarnation();
  }

  private static boolean is(MemberStatus member, NodeProcess node, String role) {
    return member.getName().equals(node.name()) && member.getRole().equals(role);
  }

  private MemberStatus await(String what, Predicate<MemberStatus> wanted)
      throws InterruptedException {
    try (TrivetClient client = Clusters.connect(cluster.endpoints())) {
      return Waiting.untilPresent(
          what,
          LIMIT,
          () -> client.cluster().status().getMembersList().stream().filter(wanted).findFirst());
    }
  }
}
