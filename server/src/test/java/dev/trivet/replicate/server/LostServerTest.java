package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.Cluster.PATIENCE;
import static dev.trivet.replicate.server.Cluster.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.replicate.Committed;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose server is gone from one moment to the next: its connections are never ended. */
@Tag("system")
final class LostServerTest {
  /** The nodes' ports are here, the gates are where the nodes look for each other. */
  private static final String BEHIND = "127.0.0.2";

  @TempDir Path folder;
  private final List<Node> nodes = new ArrayList<>();

  /** The ways to each node, by its name. */
  private final Map<String, List<Gate>> gates = new HashMap<>();

  private void startThree(Duration electionMax) throws IOException {
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      List<Member> members = cluster.members(3);
      for (Member member : members) {
        gates.put(
            member.name(), List.of(gateTo(member.raftAddress()), gateTo(member.peerAddress())));
        nodes.add(
            new Node(cluster.folderOf(member), member, members, Cluster.PACE, electionMax, BEHIND));
      }
    }
  }

  @AfterEach
  void stopAll() throws IOException {
    for (Node node : nodes) {
      node.close();
    }
    for (List<Gate> ways : gates.values()) {
      for (Gate gate : ways) {
        gate.close();
      }
    }
  }

  @Test
  void aCallToALostLeaderFailsAtTheLeaderChangeAndNotAtItsDeadline() throws Exception {
    startThree(Duration.ofMillis(900));
    Node lost = Cluster.leaderOf(nodes);
    Node other = nodes.stream().filter(node -> node != lost).findFirst().orElseThrow();
    gates.getOrDefault(lost.self.name(), List.of()).forEach(Gate::shut);

    CompletableFuture<Committed> command = other.replica.propose(command(1));
    CompletableFuture<Long> barrier = other.replica.readBarrier();
    nodes.remove(lost);
    lost.close();

    assertThat(failureOf(command).code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    assertThat(failureOf(barrier).code()).isEqualTo(ErrorCode.UNREACHABLE);
    assertThat(Status.fromThrowable(failureOf(barrier)).getCode()).isEqualTo(Status.Code.CANCELLED);
  }

  @Test
  void aReturningFollowerReceivesEntriesAlthoughItsOldConnectionsHang() throws Exception {
    // The leader must not change meanwhile, however busy the machine is.
    startThree(Duration.ofSeconds(3));
    Node leader = Cluster.leaderOf(nodes);
    Node away = nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
    List<Gate> ways = gates.getOrDefault(away.self.name(), List.of());
    ways.forEach(Gate::shut);
    // More than a follower may miss under Ratis's default behavior.
    long last = 0;
    for (int i = 0; i < 300; i++) {
      last = Cluster.get(leader.replica.propose(command(i))).index();
    }

    ways.forEach(Gate::openToNewOnes);

    long newest = last;
    await().atMost(PATIENCE).until(() -> away.store.applied().index() >= newest);
  }

  private static TrivetException failureOf(CompletableFuture<?> future) {
    await().atMost(PATIENCE).until(future::isDone);
    assertThat(future).isCompletedExceptionally();
    return (TrivetException) future.exceptionNow();
  }

  private static Gate gateTo(String address) throws IOException {
    int port = Integer.parseInt(address.substring("127.0.0.1:".length()));
    return new Gate(port, new InetSocketAddress(BEHIND, port));
  }
}
