package dev.trivet.chaos.scenario;

import dev.trivet.chaos.control.ClusterCommands;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.NodeReport;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.workload.ledger.KeyWorkload;
import dev.trivet.chaos.workload.ledger.Workload;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.MemberStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Changes the members under load while a former leader is down with entries that no other node has.
 * When it leads again, it must keep the two new voters, and need three of the five for a write.
 * Exits with 7 if a check fails.
 */
public final class FormerLeader {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Duration SETTLE = Duration.ofMillis(500);
  private static final Duration SILENCE = Duration.ofSeconds(3);

  /** More acknowledgements than can have been in flight before. */
  private static final int MORE = 20;

  private final LocalCluster all;
  private final LocalCluster founders;
  private final Workload keys;
  private final List<String> broken = new ArrayList<>();

  private FormerLeader(LocalCluster all, LocalCluster founders, Workload keys) {
    this.all = all;
    this.founders = founders;
    this.keys = keys;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    if (arguments.length != 1) {
      System.err.println("usage: trivet chaos former-leader DIR");
      System.exit(2);
    }
    List<String> broken;
    try (LocalCluster all =
        LocalCluster.at(Files.createDirectories(Path.of(arguments[0])), 5, List.of())) {
      LocalCluster founders = LocalCluster.of(all.nodes().subList(0, 3), List.of());
      founders.startAll();
      founders.awaitReady(LIMIT);
      try (Workload keys = new KeyWorkload(founders.endpoints())) {
        broken = new FormerLeader(all, founders, keys).run();
      } catch (IllegalStateException e) {
        NodeReport.print(all);
        throw e;
      }
    }
    Verdict.end(broken);
  }

  private List<String> run() throws IOException, InterruptedException {
    keys.start();
    awaitMore("the cluster is new");
    NodeProcess former = leader();
    List<NodeProcess> others = founders.nodes().stream().filter(node -> node != former).toList();
    List<NodeProcess> added = all.nodes().subList(3, 5);
    // Under load, the leader appends further entries before it misses its followers.
    kill(others);
    Thread.sleep(SETTLE);
    former.kill();
    start(others);
    start(added);
    for (NodeProcess node : added) {
      new ClusterCommands(LocalCluster.of(others, List.of())).await(LIMIT, "add", node.name());
    }

    founders.start(former);
    new ClusterCommands(founders).await(LIMIT, "transfer-leader", former.name());
    awaitMore(former.name() + " leads again");
    if (members().stream().filter(member -> member.getRole().equals("VOTER")).count() != 5) {
      broken.add(former.name() + " has dropped voters that were added while it was down");
    }
    requireThreeOfFive(List.of(others.getFirst(), added.getFirst(), added.getLast()));

    keys.stop();
    List<String> found = keys.check();
    System.out.println(keys.summary(found));
    broken.addAll(found);
    return broken;
  }

  private void requireThreeOfFive(List<NodeProcess> three)
      throws IOException, InterruptedException {
    kill(three);
    // What they committed earlier may still be acknowledged.
    Thread.sleep(SETTLE);
    int before = keys.ledger().count();
    Thread.sleep(SILENCE);
    if (keys.ledger().count() > before) {
      broken.add("two of five voters acknowledged keys");
    }
    kill(all.nodes().stream().filter(NodeProcess::isRunning).toList());
    start(three);
    awaitMore("the other three voters are back");
  }

  private NodeProcess leader() throws InterruptedException {
    String name =
        members().stream().filter(MemberStatus::getIsLeader).findFirst().orElseThrow().getName();
    return all.nodes().stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
  }

  private List<MemberStatus> members() throws InterruptedException {
    try (TrivetClient client = Clusters.connect(founders.endpoints())) {
      return Waiting.untilPresent(
          "there is a leader",
          LIMIT,
          () ->
              Optional.of(client.cluster().status().getMembersList())
                  .filter(members -> members.stream().anyMatch(MemberStatus::getIsLeader)));
    }
  }

  private void start(List<NodeProcess> nodes) throws IOException {
    for (NodeProcess node : nodes) {
      founders.start(node);
    }
  }

  private static void kill(List<NodeProcess> nodes) throws InterruptedException {
    for (NodeProcess node : nodes) {
      node.kill();
    }
  }

  private void awaitMore(String why) throws InterruptedException {
    int before = keys.ledger().count();
    Waiting.until(
        "keys are acknowledged, for " + why, LIMIT, () -> keys.ledger().count() > before + MORE);
  }
}
