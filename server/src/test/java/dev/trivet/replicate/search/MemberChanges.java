package dev.trivet.replicate.search;

import dev.trivet.errors.TrivetException;
import dev.trivet.replicate.server.Replica;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Changes the members and the leader as an operator and the layout's duty do, whatever faults are
 * going on. Any step may fail or stay unfinished. Confined to one thread.
 */
final class MemberChanges {
  private static final int MIN_VOTERS = 3;
  private static final int MAX_MEMBERS = 5;
  private static final Duration STEP = Duration.ofSeconds(1);

  private final SearchCluster cluster;
  private final Random random;

  /** The node that waits to be added. */
  private @Nullable SearchNode newcomer;

  MemberChanges(SearchCluster cluster, Random random) {
    this.cluster = cluster;
    this.random = random;
  }

  void step() throws IOException, InterruptedException {
    List<NodeProcess> leaders = cluster.leaders();
    if (leaders.isEmpty()) {
      return;
    }
    Voters now = Voters.of(pick(leaders).division().getRaftConf());
    String voter = pick(now.current());
    boolean hasSpareVoter = now.current().size() > MIN_VOTERS;
    if (random.nextInt(5) == 0) {
      var _ = change("transfer to", voter, Replica::transferLeadership);
    } else if (hasSpareVoter && random.nextInt(4) > 0) {
      retire(voter);
    } else if (!now.learners().isEmpty() && random.nextInt(4) == 0) {
      var _ = change("remove", pick(now.learners()), Replica::remove);
    } else {
      String learner = now.learners().isEmpty() ? add(now) : pick(now.learners());
      // With a retirement, this heals or drains the voter, depending on whether it is down.
      if (learner != null
          && change("promote", learner, Replica::promote)
          && random.nextInt(4) > 0) {
        retire(voter);
      }
    }
  }

  /** Returns null if no learner was added. */
  private @Nullable String add(Voters now) throws IOException, InterruptedException {
    if (now.members().size() >= MAX_MEMBERS) {
      return null;
    }
    SearchNode node = newcomer;
    if (node == null || node.isRemoved() || now.members().contains(node.name())) {
      node = cluster.newcomer();
      newcomer = node;
    }
    node.start();
    for (NodeProcess each : cluster.running()) {
      each.joins().introduced(node.self());
    }
    if (!change("add", node.name(), Replica::add)) {
      return null;
    }
    newcomer = null;
    return node.name();
  }

  private void retire(String voter) throws InterruptedException {
    var _ =
        random.nextBoolean()
            ? change("demote", voter, Replica::demote)
            : change("remove", voter, Replica::remove);
  }

  private interface Change {
    CompletableFuture<Void> begin(Replica leader, String name);
  }

  private boolean change(String action, String name, Change change) throws InterruptedException {
    List<NodeProcess> leaders = cluster.leaders();
    if (leaders.isEmpty()) {
      return false;
    }
    NodeProcess leader = pick(leaders);
    Voters now = Voters.of(leader.division().getRaftConf());
    if ((action.equals("demote") || action.equals("remove"))
        && now.current().contains(name)
        && now.current().size() <= MIN_VOTERS) {
      return false;
    }
    cluster.trace().add("%s: %s %s".formatted(leader.name(), action, name));
    try {
      var _ = change.begin(leader.replica(), name).get(STEP.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException | TimeoutException | TrivetException e) {
      cluster.trace().add("%s: %s %s: %s".formatted(leader.name(), action, name, e));
      return false;
    }
  }

  private <T> T pick(List<T> some) {
    return some.get(random.nextInt(some.size()));
  }
}
