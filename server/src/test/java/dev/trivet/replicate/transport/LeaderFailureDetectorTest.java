package dev.trivet.replicate.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.peer.Member;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class LeaderFailureDetectorTest {
  private static final Duration ELECTION_MAX = Duration.ofSeconds(36);

  /** The shortest time-out is 20 s, from the last word of the leader on. */
  private static final Duration SOONER = Duration.ofSeconds(15);

  @TempDir Path folder;

  @Test
  void aRejectedConnectionIsRecognizedInAnyLanguage() {
    assertThat(LeaderFailureDetector.isRefusal(new ConnectException("Verbindungsaufbau abgelehnt")))
        .isTrue();
    assertThat(LeaderFailureDetector.isRefusal(new SocketException("Network is unreachable")))
        .isFalse();
    assertThat(LeaderFailureDetector.isRefusal(new NoRouteToHostException())).isFalse();
    assertThat(LeaderFailureDetector.isRefusal(new SocketTimeoutException())).isFalse();
  }

  @Test
  void aLeaderWhoseServerIsGoneIsReplacedWithoutWaitingForTheTimeOut() throws Exception {
    List<Node> nodes = new ArrayList<>();
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      List<Member> members = cluster.members(3);
      for (Member member : members) {
        nodes.add(new Node(cluster.folderOf(member), member, members, Cluster.PACE, ELECTION_MAX));
      }
      Node leader = Cluster.leaderOf(nodes);
      assertThat(leader.replica.propose(Cluster.command(1))).succeedsWithin(Cluster.PATIENCE);

      nodes.remove(leader);
      leader.close();

      await()
          .atMost(SOONER)
          .until(() -> nodes.stream().anyMatch(node -> node.replica.leadership().isSelf()));
    } finally {
      for (Node node : nodes) {
        node.close();
      }
    }
  }
}
