package dev.trivet.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Loopback;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.NodeStatus;
import dev.trivet.chaos.environment.Shim;
import dev.trivet.chaos.environment.Software;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three real nodes whose disks stall without an error: one of them, or all. */
@Timeout(300)
@Tag("long")
final class StalledLeaderTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(4);

  /** Longer than anybody here waits. */
  private static final Shim.Trouble STANDS_STILL =
      new Shim.Trouble(Set.of(Shim.Kind.SYNC), Shim.Errno.NONE, 1, Duration.ofMinutes(10));

  @Test
  void theClusterDoesNotWaitForTheLeadersDisk(@TempDir Path folder) throws Exception {
    List<String> flags = List.of("-XX:TieredStopAtLevel=1");
    try (Environment nodes = Loopback.at(Software.TRIVET, folder, 3, flags)) {
      assumeThat(nodes.obstacle(Set.of(Capability.SHIM))).isEmpty();
      nodes.startAll();
      List<String> endpoints = nodes.nodes().stream().map(Node::endpoint).toList();
      try (TrivetClient client = TrivetClient.builder(endpoints).deadline(PATIENCE).connect()) {
        var _ = client.keys().put(text("before"), text("1"));
        LocalNode stalled = leader(nodes).local();

        stalled.shim().trouble(STANDS_STILL);
        var _ = client.keys().put(text("meanwhile"), text("2"));

        assertThat(stalled.shim().counted().bitten()).isPositive();
        assertThat(leader(nodes).name()).isNotEqualTo(stalled.name());
        stalled.shim().heal();
      }
    }
  }

  @Test
  void aMountThatCouldNotRenewWhileAllDisksStoodStillKeepsItsSession(@TempDir Path folder)
      throws Exception {
    List<String> flags = List.of("-XX:TieredStopAtLevel=1");
    try (Environment nodes = Loopback.at(Software.TRIVET, folder, 3, flags)) {
      assumeThat(nodes.obstacle(Set.of(Capability.SHIM))).isEmpty();
      nodes.startAll();
      Node leader = leader(nodes);
      ManagedChannel channel =
          Grpc.newChannelBuilder(leader.endpoint(), InsecureChannelCredentials.create()).build();
      try {
        VolumesGrpc.VolumesBlockingStub volumes = VolumesGrpc.newBlockingStub(channel);
        var _ =
            whenLed(
                () -> volumes.createVolume(CreateVolumeRequest.newBuilder().setName("v").build()));
        long session =
            volumes
                .openSession(
                    OpenSessionRequest.newBuilder()
                        .setVolume("v")
                        .setHolder("test")
                        .setTtlMillis(TIME_TO_LIVE.toMillis())
                        .build())
                .getSession()
                .getSessionId();
        RenewSessionRequest renewal =
            RenewSessionRequest.newBuilder().setSessionId(session).build();

        for (Node node : nodes.nodes()) {
          node.local().shim().trouble(STANDS_STILL);
        }
        long longer = TIME_TO_LIVE.multipliedBy(2).toMillis();
        assertThatThrownBy(() ->
                volumes.withDeadlineAfter(longer, TimeUnit.MILLISECONDS).renewSession(renewal))
            .isInstanceOf(StatusRuntimeException.class);
        for (Node node : nodes.nodes()) {
          node.local().shim().heal();
        }

        assertThat(whenLed(() -> volumes.renewSession(renewal)).hasSession()).isTrue();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /** Nothing was done while nobody led. */
  private static <A> A whenLed(Callable<A> call) {
    return await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(
            failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE)
        .until(call, _ -> true);
  }

  private static Node leader(Environment nodes) {
    return await()
        .atMost(PATIENCE)
        .until(
            () -> nodes.nodes().stream().filter(StalledLeaderTest::leads).toList(),
            leading -> leading.size() == 1)
        .getFirst();
  }

  private static boolean leads(Node node) {
    return NodeStatus.at(node.endpoint()).filter(NodeStatus::leads).isPresent();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
