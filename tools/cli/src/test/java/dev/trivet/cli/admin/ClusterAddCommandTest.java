package dev.trivet.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.CommandUse;
import dev.trivet.client.SmallNode;
import dev.trivet.proto.api.AddMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.MembersResponse;
import dev.trivet.proto.api.PromoteMemberRequest;
import dev.trivet.proto.api.RemoveMemberRequest;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code trivet cluster add} against a cluster whose responses are lost. */
final class ClusterAddCommandTest {
  /** Adds any node as a member, and drops the responses to the first promotions. */
  private static final class Forgetful extends AdminGrpc.AdminImplBase {
    private final AtomicInteger promotions = new AtomicInteger();

    @Override
    public void addMember(AddMemberRequest request, StreamObserver<MembersResponse> caller) {
      answer(caller);
    }

    @Override
    public void promoteMember(
        PromoteMemberRequest request, StreamObserver<MembersResponse> caller) {
      if (promotions.incrementAndGet() < 3) {
        caller.onError(Status.UNAVAILABLE.withDescription("lost").asRuntimeException());
      } else {
        answer(caller);
      }
    }

    private static void answer(StreamObserver<MembersResponse> caller) {
      caller.onNext(MembersResponse.getDefaultInstance());
      caller.onCompleted();
    }
  }

  /** Has a learner that lacks extents at the first promotion, and warns of forced changes. */
  private static final class ShortOfCopies extends AdminGrpc.AdminImplBase {
    private final AtomicInteger promotions = new AtomicInteger();

    @Override
    public void addMember(AddMemberRequest request, StreamObserver<MembersResponse> caller) {
      respond(request.getForce(), caller);
    }

    @Override
    public void removeMember(RemoveMemberRequest request, StreamObserver<MembersResponse> caller) {
      respond(request.getForce(), caller);
    }

    @Override
    public void promoteMember(
        PromoteMemberRequest request, StreamObserver<MembersResponse> caller) {
      if (!request.getForce() && promotions.incrementAndGet() > 1) {
        Forgetful.answer(caller);
      } else {
        respond(request.getForce(), caller);
      }
    }

    private static void respond(boolean force, StreamObserver<MembersResponse> caller) {
      if (force) {
        caller.onNext(MembersResponse.newBuilder().addWarnings("3 extents are lost").build());
        caller.onCompleted();
      } else {
        Metadata trailers = new Metadata();
        trailers.put(
            Metadata.Key.of("trivet-error", Metadata.ASCII_STRING_MARSHALLER), "COPIES_MISSING");
        caller.onError(
            Status.FAILED_PRECONDITION
                .withDescription("3 extents to fetch")
                .asRuntimeException(trailers));
      }
    }
  }

  @Test
  void aForcedReplacementWarnsAndStillWaitsForTheExtents() throws IOException {
    ShortOfCopies cluster = new ShortOfCopies();
    CommandUse use = new CommandUse();
    try (SmallNode node = SmallNode.with(cluster)) {
      int code = use.run("cluster", "add", "n2", "--force", "--endpoints", node.endpoint());

      assertThat(code).as("%s", use.errors()).isZero();
      assertThat(use.errors())
          .contains("warning: 3 extents are lost")
          .anyMatch(line -> line.contains("3 extents to fetch"));
    }
    assertThat(cluster.promotions).hasValue(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"promote", "remove"})
  void aChangeThatLacksCopiesNeedsForce(String change) throws IOException {
    CommandUse use = new CommandUse();
    try (SmallNode node = SmallNode.with(new ShortOfCopies())) {
      assertThat(use.run("cluster", change, "n2", "--endpoints", node.endpoint())).isEqualTo(1);
      assertThat(use.run("cluster", change, "n2", "--force", "--endpoints", node.endpoint()))
          .isZero();
      assertThat(use.errors()).contains("warning: 3 extents are lost");
    }
  }

  @Test
  void anAddedNodeIsPromotedDespiteLostResponses() throws IOException {
    Forgetful cluster = new Forgetful();
    CommandUse use = new CommandUse();
    try (SmallNode node = SmallNode.with(cluster)) {
      int code = use.run("cluster", "add", "n2", "--endpoints", node.endpoint());

      assertThat(code).as("%s", use.errors()).isZero();
      assertThat(use.errors()).anyMatch(line -> line.contains("lost"));
    }
    assertThat(cluster.promotions).hasValue(3);
  }
}
