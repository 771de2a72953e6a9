package dev.trivet.replicate.propose;

import static dev.trivet.replicate.server.Cluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands on their way from a follower to the leader. */
@Tag("system")
final class ForwardingTest {
  private static final Member SELF = member("n0", 1);
  private static final Member LEADER = member("n1", 2);

  /** So many commands of a little more than a MiB each may wait. */
  private static final int ROOM = 63;

  @TempDir Path folder;

  @Test
  void eachOfManyCommandsOfAFollowerGetsItsOwnResponse() throws Exception {
    List<Command> commands = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) {
      commands.add(Cluster.command(i % 2_000));
    }
    commands.add(
        1_500,
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName("x".repeat(9 << 20)))
            .build());

    // A busy machine must not cause an election, because a deposed leader rejects the queued
    // commands.
    try (Cluster cluster = Cluster.of(3, folder, Cluster.PACE, Duration.ofSeconds(5))) {
      Node leader = cluster.leader();
      Node follower =
          cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();

      List<CompletableFuture<Committed>> answers =
          commands.stream().map(follower.replica::propose).toList();

      Set<String> created = new HashSet<>();
      for (int i = 0; i < commands.size(); i++) {
        String name = commands.get(i).getCreateVolume().getName();
        if (i == 1_500) {
          assertThat(answers.get(i))
              .failsWithin(Cluster.PATIENCE)
              .withThrowableOfType(ExecutionException.class)
              .withCauseInstanceOf(TrivetException.class);
          continue;
        }
        Outcome outcome = Cluster.get(answers.get(i)).outcome();
        if (created.add(name)) {
          assertThat(outcome.getVolume().getName()).isEqualTo(name);
        } else {
          assertThat(outcome.getRefusal().getCode()).isEqualTo(ErrorCode.VOLUME_EXISTS.name());
        }
      }
      assertThat(created).hasSize(2_000);
    }
  }

  @Test
  void forwardedCommandsAreBoundedByTheirBytesUntilTheyComplete() throws IOException {
    Command large =
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName("v".repeat(1 << 20)))
            .build();
    // The kernel accepts the connection, but nothing reads it.
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(silent.getLocalSocketAddress()).usePlaintext().build();
      Forwarding forwarding = new Forwarding(new OneWay(channel), new LeaderCallContexts());

      List<CompletableFuture<Committed>> answers =
          Stream.generate(() -> forwarding.propose(LEADER, large)).limit(ROOM + 1).toList();

      assertThat(answers.subList(0, ROOM)).noneMatch(CompletableFuture::isDone);
      assertThat(answers.getLast()).isDone();
      assertThat(failureOf(answers.getLast())).isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
      var _ = channel.shutdownNow();
      await()
          .atMost(PATIENCE)
          .until(() -> failureOf(forwarding.propose(LEADER, large)) != ErrorCode.TOO_MANY_REQUESTS);
    }
  }

  private static Member member(String name, int incarnation) {
    return new Member(name, "%016x".formatted(incarnation), "h:1", "h:2", "h:3", Member.Role.VOTER);
  }

  private static ErrorCode failureOf(CompletableFuture<Committed> answer) {
    await().atMost(PATIENCE).until(answer::isDone);
    return ((TrivetException) answer.exceptionNow()).code();
  }

  /** Connects to the same node for every member. */
  private record OneWay(Channel channel) implements PeerNetwork {
    @Override
    public Member self() {
      return SELF;
    }

    @Override
    public List<Member> others() {
      return List.of(LEADER);
    }

    @Override
    public Channel channel(Member member) {
      return channel;
    }
  }
}
