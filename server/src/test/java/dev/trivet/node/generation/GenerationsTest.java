package dev.trivet.node.generation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.peer.Member;
import dev.trivet.proto.recovery.GenerationReport;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two nodes' generations, and the guard of the calls between them. */
final class GenerationsTest {
  private static final String CLUSTER = "00000000000000c1";
  private static final Member A = member("a", "000000000000000a");
  private static final Member B = member("b", "000000000000000b");

  @TempDir Path directory = Path.of("");

  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();

  @Test
  void anOlderCopyGrantsNoVoteAndStaysRetired() throws Exception {
    Generations b = open(B);
    Generations restored = restoredCopyKnownTo(b);

    assertThat(call(b, restored, A)).isEqualTo(Status.Code.UNAVAILABLE);

    assertThat(fatal).singleElement().asString().contains("older copy", "trivet cluster add a");
    assertThatThrownBy(() -> call(restored, b, B)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> open(A)).hasMessageContaining("older copy");
  }

  @Test
  void anOlderCopyGetsNoVoteAlsoAfterTheWitnessHasRestarted() throws Exception {
    Generations b = open(B);
    Generations restored = restoredCopyKnownTo(b);
    b.save(false);

    assertThat(call(restored, open(B), B)).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void aNewIncarnationAtTheSameAddressIsNotAnOlderCopy() throws Exception {
    Generations b = open(B);
    var _ = restoredCopyKnownTo(b);
    Generations replacement = open(member("a", "00000000000000aa"));

    assertThat(call(b, replacement, A)).isEqualTo(Status.Code.OK);
    assertThat(fatal).isEmpty();
  }

  @Test
  void crashesFailedWritesAndDelayedReportsNeverRetireANode() throws Exception {
    Random random = new Random(1);
    List<Member> members = List.of(A, B);
    Generations[] nodes = {open(A), open(B)};
    List<GenerationReport> network = new ArrayList<>();
    for (int step = 0; step < 600; step++) {
      int i = random.nextInt(2);
      Generations node = nodes[i];
      switch (random.nextInt(6)) {
        case 0 -> node.save(random.nextBoolean());
        case 1 -> nodes[i] = open(members.get(i));
        case 2 -> {
          Path obstacle = directory.resolve(members.get(i).name()).resolve("generation.new");
          Files.createDirectory(obstacle);
          assertThatThrownBy(() -> node.save(true)).isInstanceOf(IOException.class);
          Files.delete(obstacle);
        }
        default -> {
          network.add(node.report(members.get(1 - i).incarnation()));
          var _ = nodes[1 - i].receive(network.getLast());
          var _ = node.receive(network.get(random.nextInt(network.size())));
        }
      }
    }

    assertThat(fatal).isEmpty();
    assertThat(nodes[0].report(B.incarnation()).getWitnessed()).isPositive();
    assertThat(call(nodes[0], nodes[1], B)).isEqualTo(Status.Code.OK);
  }

  /** Node a at generation 1, after it has reported generation 2 to the witness. */
  private Generations restoredCopyKnownTo(Generations witness) throws IOException {
    Generations a = open(A);
    Path file = directory.resolve("a").resolve(GenerationFile.NAME);
    a.save(true);
    byte[] copy = Files.readAllBytes(file);
    a.save(true);
    assertThat(witness.receive(a.report(B.incarnation()))).isTrue();
    Files.write(file, copy);
    return open(A);
  }

  private Generations open(Member member) throws IOException {
    Path own = Files.createDirectories(directory.resolve(member.name()));
    return Generations.open(own, CLUSTER, member, fatal::add);
  }

  /** Makes a call through both nodes' guards. */
  private static Status.Code call(Generations from, Generations to, Member addressed)
      throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new GenerationGuard(to).incoming(new HealthStatusManager().getHealthService()))
            .build()
            .start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst()).usePlaintext().build();
    try {
      var _ =
          HealthGrpc.newBlockingStub(new GenerationGuard(from).outgoing(addressed, channel))
              .check(HealthCheckRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining("is behind");
      return e.getStatus().getCode();
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private static Member member(String name, String incarnation) {
    return new Member(
        name, incarnation, "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3", Member.Role.VOTER);
  }
}
