package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.peer.Member;
import dev.trivet.replicate.ratis.RatisReflection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower that learns of an entry's commit before it has synced that entry. */
@Tag("slow")
final class SlowFollowerTest {
  /** With this election timeout, no periodic heartbeat is sent during the test. */
  private static final Duration NEVER = Duration.ofHours(1);

  @TempDir Path folder;

  @Test
  void itsReadsDoNotWaitForTheNextHeartbeat() throws Exception {
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      Node leader = startWithoutHeartbeats(cluster);
      Node quick = cluster.nodes.get(1);
      Node slow = cluster.nodes.get(2);
      RaftLog log = slow.division().getRaftLog();
      cluster.awaitApplied(Cluster.get(leader.replica.propose(Cluster.command(0))).index());

      long last;
      CompletableFuture<Long> read;
      // The log's thread takes this lock after each flush, so the second entry stays in its queue.
      synchronized (RatisReflection.of(log, "fileLogWorker", "writeTasks")) {
        long first = Cluster.get(leader.replica.propose(Cluster.command(1))).index();
        await().atMost(Cluster.PATIENCE).until(() -> log.getFlushIndex() >= first);
        last = Cluster.get(leader.replica.propose(Cluster.command(2))).index();
        read = slow.replica.readBarrier();
        var _ = Cluster.get(quick.replica.readBarrier());
        await()
            .during(Duration.ofMillis(500))
            .atMost(Cluster.PATIENCE)
            .until(() -> log.getLastCommittedIndex() < last);
      }

      assertThat(Cluster.get(read)).isGreaterThanOrEqualTo(last);
    }
  }

  /** Returns the leader, which is the first node. A node with a short timeout gets it elected. */
  private static Node startWithoutHeartbeats(Cluster cluster) throws Exception {
    List<Member> members = cluster.members(3);
    cluster.founders.addAll(members);
    Node leader = start(cluster, members.get(0), NEVER);
    var _ = start(cluster, members.get(1), NEVER);
    Node candidate = start(cluster, members.get(2), Duration.ofSeconds(5));
    cluster.awaitApplied(
        Cluster.get(cluster.leader().replica.propose(Cluster.command(-1))).index());
    var _ = Cluster.get(candidate.replica.transferLeadership(leader.self.name()));
    cluster.stop(candidate);
    var _ = start(cluster, members.get(2), NEVER);
    return leader;
  }

  private static Node start(Cluster cluster, Member member, Duration electionMax)
      throws IOException {
    Node node =
        new Node(cluster.folderOf(member), member, cluster.founders, Cluster.PACE, electionMax);
    cluster.nodes.add(node);
    return node;
  }
}
