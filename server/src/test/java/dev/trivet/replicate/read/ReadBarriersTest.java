package dev.trivet.replicate.read;

import static dev.trivet.replicate.server.Cluster.command;
import static dev.trivet.replicate.server.Cluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.peer.Member;
import dev.trivet.proto.peer.PeersGrpc;
import dev.trivet.replicate.server.CallGate;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class ReadBarriersTest {
  @TempDir Path folder;

  @Test
  void aLeaderServesReadsAlthoughTheFirstVoterThatItCallsIsUnresponsive() throws Exception {
    AtomicReference<Member> first = new AtomicReference<>();
    try (Cluster cluster =
        Cluster.of(
            3,
            folder,
            Cluster.PACE,
            way ->
                new CallGate(
                    way,
                    PeersGrpc.getObserveTermMethod(),
                    asked -> asked.equals(first.updateAndGet(old -> old == null ? asked : old))))) {
      Node leader = cluster.leader();
      long written = get(leader.replica.propose(command(1))).index();

      long barrier = get(leader.replica.readBarrier());

      assertThat(barrier).isGreaterThanOrEqualTo(written);
      assertThat(first.get()).isNotNull();
    }
  }

  @Test
  void aVoterThatRejectedConnectionsCountsForTheFirstReadAfterItIsBack() throws Exception {
    try (Cluster cluster = Cluster.of(2, folder, Cluster.PACE)) {
      Node leader = cluster.leader();
      Node voter = cluster.nodes.stream().filter(node -> node != leader).findAny().orElseThrow();
      long written = get(leader.replica.propose(command(1))).index();
      voter.closePeerPort();
      assertThatThrownBy(() -> get(leader.replica.readBarrier()))
          .hasMessageContaining("does not reach a majority");

      voter.reopenPeerPort();

      assertThat(get(leader.replica.readBarrier())).isGreaterThanOrEqualTo(written);
    }
  }
}
