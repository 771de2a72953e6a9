package dev.trivet.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.layout.MemberShare;
import org.junit.jupiter.api.Test;

final class ClusterHealthTest {
  private static final MemberStatus GOOD =
      MemberStatus.newBuilder()
          .setName("n1")
          .setRole("VOTER")
          .setIsReachable(true)
          .setAppliedIndex(100)
          .build();

  @Test
  void aClusterLacksNothingWhenAllAreReachableAndCaughtUp() {
    assertThat(ClusterHealth.problems(of("n1", GOOD), 100)).isEmpty();
  }

  @Test
  void eachLackIsNamedWithItsNumbers() {
    ClusterStatusResponse status =
        of(
            "",
            GOOD.toBuilder().setName("n1").setAppliedIndex(90).build(),
            GOOD.toBuilder().setName("n2").setMissingExtents(3).build(),
            GOOD.toBuilder().setName("n3").setIsReachable(false).build());

    assertThat(ClusterHealth.problems(status, 100))
        .containsExactly(
            "no leader is known",
            "n1 has applied 90 of 100",
            "n2 is missing 3 extents",
            "n3 is not reachable");
  }

  @Test
  void aNodeAtTheDoorIsNotCountedOn() {
    MemberStatus waiting = MemberStatus.newBuilder().setName("n4").setRole("WAITING").build();

    assertThat(ClusterHealth.problems(of("n1", GOOD, waiting), 100)).isEmpty();
  }

  @Test
  void aStatusWithoutMembersIsNotHealthy() {
    assertThat(ClusterHealth.problems(of("n1"), 0)).hasSize(1);
  }

  @Test
  void aMemberThatIsAwayIsAProblemUntilOthersHoldItsCopies() {
    MemberStatus away = MemberStatus.newBuilder().setName("n4").setRole("LEARNER").build();
    ClusterStatusResponse.Builder status = of("n1", GOOD, away).toBuilder();
    MemberShare.Builder share = status.getLayoutBuilder().addMembersBuilder();
    share.getMemberBuilder().setName("n4").setIsAway(true);

    assertThat(ClusterHealth.problems(status.build(), 100)).isEmpty();
    share.setPartitions(1);
    assertThat(ClusterHealth.problems(status.build(), 100)).contains("n4 is not reachable");
    assertThat(ClusterHealth.problems(status.removeMembers(1).build(), 100))
        .containsExactly("the copies of n4 are not rebuilt yet");
  }

  private static ClusterStatusResponse of(String leader, MemberStatus... members) {
    ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder().setLeader(leader);
    for (MemberStatus member : members) {
      status.addMembers(member);
    }
    return status.build();
  }
}
