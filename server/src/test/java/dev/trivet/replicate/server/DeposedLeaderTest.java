package dev.trivet.replicate.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.replicate.apply.ReplicatedState;
import dev.trivet.replicate.ratis.RatisReflection;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a leader's own threads may still do when its leadership ends, or fails to move. */
@Tag("system")
@SuppressWarnings("NullAway.Init") // Set before each test.
final class DeposedLeaderTest {
  private Cluster cluster;
  private Node leader;
  private LeaderState state;
  private List<LogAppender> appenders;

  @BeforeEach
  @SuppressWarnings("unchecked") // The type of Ratis's field.
  void start(@TempDir Path directory) throws Exception {
    cluster = Cluster.of(3, directory, Cluster.PACE, Duration.ofSeconds(3));
    leader = cluster.leader();
    cluster.awaitApplied(Cluster.get(leader.replica.propose(Cluster.command(0))).index());
    state =
        (LeaderState)
            requireNonNull(
                ((AtomicReference<?>) RatisReflection.of(leader.division(), "role", "leaderState"))
                    .get());
    appenders = (List<LogAppender>) RatisReflection.of(state, "senders", "senders");
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  private Node follower() {
    return cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
  }

  private void depose() {
    if (leader.division().getInfo().isLeader()) {
      leader.replica.transferLeadership(follower().self.name()).join();
    }
  }

  @Test
  void itSendsNoCommitIndexThatItHasReadInALaterTerm() {
    FollowerInfo follower = appenders.getFirst().getFollower();
    // Ratis asks for the size between its check of the term and the end of the request.
    List<LogEntryProto> entries =
        new AbstractList<>() {
          @Override
          public int size() {
            depose();
            return 0;
          }

          @Override
          public LogEntryProto get(int index) {
            throw new IndexOutOfBoundsException(index);
          }
        };

    assertThatThrownBy(() -> state.newAppendEntriesRequestProto(follower, entries, null, 1))
        .hasMessageContaining("currentTerm");
  }

  @Test
  void itSendsNoChunkInItsSuccessorsTerm() {
    leader.replica.renewSnapshot();
    await().until(() -> leader.division().getStateMachine().getLatestSnapshot() != null);
    var chunks =
        appenders
            .getFirst()
            .newInstallSnapshotRequests(
                "id", leader.division().getStateMachine().getLatestSnapshot())
            .iterator();
    assertThat(chunks.next().getLeaderTerm()).isEqualTo(leader.replica.leadership().term());

    depose();

    assertThatThrownBy(chunks::next).hasMessageContaining("no longer leads");
  }

  @Test
  void itClosesAfterItsRemovalWithoutWaitingForAnAppenderUnderItsLock() throws Exception {
    CompletableFuture<LifeCycle.State> neverEnds = new CompletableFuture<>();
    LogAppender real = appenders.getFirst();
    appenders.add(
        (LogAppender)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LogAppender.class},
                (_, method, arguments) ->
                    method.getName().equals("stopAsync")
                        ? neverEnds
                        : method.invoke(real, arguments)));
    try {
      var _ = leader.replica.remove(leader.self.name());
      await().until(() -> !leader.division().getInfo().isAlive());

      assertThat(
              CompletableFuture.runAsync(() ->
                  ((ReplicatedState) leader.division().getStateMachine())
                      .data()
                      .invariants()
                      .checkMembers()))
          .succeedsWithin(Cluster.PATIENCE);
    } finally {
      neverEnds.complete(LifeCycle.State.CLOSED);
    }
  }

  @Test
  void aTransferThatFailsAtOnceBlocksNoWrites() throws Exception {
    RaftPeerId successor = follower().division().getId();
    LogAppender appender =
        appenders.stream()
            .filter(each -> each.getFollowerId().equals(successor))
            .findFirst()
            .orElseThrow();
    appenders.remove(appender);
    assertThatThrownBy(this::depose).isInstanceOf(CompletionException.class);
    appenders.add(appender);

    assertThat(leader.replica.propose(Cluster.command(1))).succeedsWithin(Cluster.PATIENCE);
  }
}
