package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MembersTest {
  private static final List<Integer> OTHERS = List.of(1, 2);

  @Test
  void withALayoutALearnerCountsAndTheSparedNodesCopiesAreNotAwaited() {
    ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder().setLeader("n1");
    status.addMembersBuilder().setName("n4").setRole("LEARNER").setIsReachable(true);
    assertThat(Members.problems(status.build(), List.of(4), 0))
        .containsExactly("n4 is not a voter");

    status
        .getLayoutBuilder()
        .addMembersBuilder()
        .setPartitions(1)
        .getMemberBuilder()
        .setName("n2")
        .setIsAway(true);

    assertThat(Members.problems(status.build(), List.of(4), 0)).isEmpty();
    assertThat(Members.problems(status.build(), List.of(2, 4), 0))
        .contains("n2 is not a member", "the copies of n2 are not rebuilt yet");
  }

  @Test
  void aNodeCanBeSparedWhileTheOthersHoldEverything() {
    assertThat(Members.problems(status(voter("n2"), voter("n3").setIsReachable(false)), OTHERS, 10))
        .isEmpty();
  }

  @Test
  void aNodeCannotBeSparedWhileAnotherLacksAnything() {
    assertThat(problemsWith(voter("n2").setMissingExtents(3)))
        .containsExactly("n2 is missing 3 extents");
    assertThat(problemsWith(voter("n2").setAppliedIndex(9)))
        .containsExactly("n2 has applied 9 of 10");
    assertThat(problemsWith(voter("n2").setIsReachable(false)))
        .containsExactly("n2 is not reachable");
    assertThat(problemsWith(voter("n2").setRole("LEARNER"))).containsExactly("n2 is not a voter");
    assertThat(problemsWith(voter("n4"))).containsExactly("n2 is not a voter");
  }

  @Test
  void aNodeThatLostItsDiskDoesNotCountAsItsFormerSelf() {
    assertThat(Members.problems(status(voter("n2").setRole("WAITING"), voter("n2")), OTHERS, 10))
        .containsExactly("n2 has lost its data and is waiting to join");
  }

  private static List<String> problemsWith(MemberStatus.Builder second) {
    return Members.problems(status(second, voter("n3")), OTHERS, 10);
  }

  private static ClusterStatusResponse status(
      MemberStatus.Builder second, MemberStatus.Builder third) {
    return ClusterStatusResponse.newBuilder()
        .setLeader("n1")
        .addMembers(voter("n1"))
        .addMembers(second)
        .addMembers(third)
        .build();
  }

  private static MemberStatus.Builder voter(String name) {
    return MemberStatus.newBuilder()
        .setName(name)
        .setRole("VOTER")
        .setIsReachable(true)
        .setAppliedIndex(10);
  }
}
