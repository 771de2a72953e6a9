package dev.trivet.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.CommandUse;
import dev.trivet.client.SmallNode;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.DutyStatus;
import dev.trivet.proto.api.MemberStatus;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A cluster in which n1 is starting, n2 has problems, and n3 is down. */
final class DutyTableTest {
  private static final String STALLED = "cleaner n2 stalled, OVERDUE 10 min ago 0 -";
  private static final String FAILING = "layout n2 failing none yet 4 NO_LEADER";
  private final SmallNode node = SmallNode.with(new Member());

  DutyTableTest() throws IOException {}

  private static final class Member extends AdminGrpc.AdminImplBase {

    @Override
    public void status(ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> caller) {
      ClusterStatusResponse.Builder status =
          ClusterStatusResponse.newBuilder().setAnsweringMember("n2");
      status.addMembersBuilder().setName("n1").setIsReachable(true);
      MemberStatus.Builder second = status.addMembersBuilder().setName("n2").setIsReachable(true);

      second
          .addDutiesBuilder()
          .setName("cleaner")
          .setState(DutyStatus.State.STALLED)
          .setIsOverdue(true)
          .setLastSuccessMillis(1)
          .setLastSuccessAgeMillis(600_000);
      second
          .addDutiesBuilder()
          .setName("layout")
          .setState(DutyStatus.State.FAILING)
          .setConsecutiveFailures(4)
          .setLastError("NO_LEADER");
      second
          .addDutiesBuilder()
          .setName("monitor")
          .setState(DutyStatus.State.IDLE)
          .setLastSuccessMillis(1)
          .setLastSuccessAgeMillis(1500);
      status.addMembersBuilder().setName("n3");
      caller.onNext(status.build());
      caller.onCompleted();
    }
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void byDefaultOnlyDutiesWithAProblemAreListed() {
    assertThat(status(node.endpoint()))
        .contains(
            "duties: 3 on 1 of 3 members, 2 failing or stalled (--duties lists all)",
            STALLED,
            FAILING)
        .noneMatch(line -> line.startsWith("monitor"));
  }

  @Test
  void theFullListSaysWhyAMemberIsMissing() {
    assertThat(status(node.endpoint() + " --duties"))
        .contains(
            STALLED,
            FAILING,
            "monitor n2 idle 1 s ago 0 -",
            "duties of n1: unknown, because it has reported none",
            "duties of n3: unknown, because it is unreachable");
  }

  private static List<String> status(String arguments) {
    CommandUse use = new CommandUse();
    assertThat(use.run(("cluster status --timeout 30 --endpoints " + arguments).split(" ", -1)))
        .isZero();
    return use.out().lines().map(line -> line.replaceAll(" +", " ").strip()).toList();
  }
}
