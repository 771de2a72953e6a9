package dev.trivet.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.CommandUse;
import dev.trivet.client.SmallNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.AddMemberRequest;
import dev.trivet.proto.api.AddStorageMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.DrainMemberRequest;
import dev.trivet.proto.api.MembersResponse;
import dev.trivet.proto.api.PromoteMemberRequest;
import dev.trivet.proto.layout.LayoutStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StorageCommandsTest {
  private final Scripted cluster = new Scripted();
  private final CommandUse use = new CommandUse();

  /**
   * Has three voters. The node n4 is absent at the first call and unreachable at the second, and
   * each status is sent once.
   */
  private static final class Scripted extends AdminGrpc.AdminImplBase {
    private final List<String> zones = new CopyOnWriteArrayList<>();
    private final Queue<LayoutStatus> layouts = new ConcurrentLinkedQueue<>();

    @Override
    public void addStorageMember(
        AddStorageMemberRequest request, StreamObserver<MembersResponse> caller) {
      zones.add(request.getZone());
      if (zones.size() == 1) {
        reject(caller, ErrorCode.NO_NEWCOMER);
      } else {
        MembersResponse.Builder members = MembersResponse.newBuilder();
        members.addMembersBuilder().setName("n4").setIsReachable(zones.size() > 2);
        respond(caller, members.build());
      }
    }

    @Override
    public void addMember(AddMemberRequest request, StreamObserver<MembersResponse> caller) {
      respond(caller, MembersResponse.getDefaultInstance());
    }

    @Override
    public void promoteMember(
        PromoteMemberRequest request, StreamObserver<MembersResponse> caller) {
      reject(caller, ErrorCode.INVALID_ARGUMENT);
    }

    @Override
    public void drainMember(DrainMemberRequest request, StreamObserver<MembersResponse> caller) {
      respond(caller, MembersResponse.getDefaultInstance());
    }

    @Override
    public void status(ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> caller) {
      ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder();
      for (int n = 1; n <= 4; n++) {
        status.addMembersBuilder().setName("n" + n).setRole(n < 4 ? "VOTER" : "LEARNER");
      }
      Optional.ofNullable(layouts.poll()).ifPresent(status::setLayout);
      respond(caller, status.build());
    }

    private static <T> void respond(StreamObserver<T> caller, T response) {
      caller.onNext(response);
      caller.onCompleted();
    }

    private static void reject(StreamObserver<?> caller, ErrorCode code) {
      Metadata trailers = new Metadata();
      trailers.put(Metadata.Key.of("trivet-error", Metadata.ASCII_STRING_MARSHALLER), code.name());
      caller.onError(Status.FAILED_PRECONDITION.asRuntimeException(trailers));
    }
  }

  @Test
  void addingStorageWaitsForTheNodeAndThenForItsData() throws IOException {
    cluster.layouts.addAll(List.of(layout(144, false), layout(0, false)));

    assertThat(run("add --storage n4 --zone b --wait")).isZero();

    assertThat(cluster.zones).containsExactly("b", "b", "b");
    assertThat(cluster.layouts).isEmpty();
    assertThat(use.errors())
        .anyMatch(line -> line.matches("moves: 48 of 192 done, 144.* GiB left, about 2 h 24 min"));
  }

  @Test
  void aCancelledDrainFails() throws IOException {
    cluster.layouts.addAll(List.of(layout(9, true), layout(0, false)));

    assertThat(run("drain n4 --wait")).isEqualTo(7);
    assertThat(use.errors()).anyMatch(line -> line.contains("cancelled"));
  }

  @Test
  void onlyWithALayoutDoesAnAddedNodeNeedNoVote() throws IOException {
    cluster.layouts.add(layout(9, false));

    assertThat(run("add n4")).isZero();
    assertThat(run("add n4")).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--zone b", "--wait", "--storage --learner"})
  void optionsThatWouldBeIgnoredAreRejected(String options) throws IOException {
    assertThat(run("add n4 " + options)).isEqualTo(2);
    assertThat(use.errors()).anyMatch(line -> line.contains("--storage"));
  }

  private int run(String command) throws IOException {
    try (SmallNode node = SmallNode.with(cluster)) {
      return use.run(("cluster " + command + " --endpoints " + node.endpoint()).split(" ", -1));
    }
  }

  private static LayoutStatus layout(int movesLeft, boolean isDraining) {
    LayoutStatus.Builder layout =
        LayoutStatus.newBuilder()
            .setMovesLeft(movesLeft)
            .setMovesDone(192 - movesLeft)
            .setBytesLeft((long) movesLeft << 30)
            .setSecondsLeft(60L * movesLeft);
    layout.addMembersBuilder().getMemberBuilder().setName("n4").setIsDraining(isDraining);
    return layout.build();
  }
}
