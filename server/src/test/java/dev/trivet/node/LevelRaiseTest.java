package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.peer.Member;
import dev.trivet.proto.peer.ObserveNodeResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When a node raises the cluster of an earlier release. */
final class LevelRaiseTest {
  private static final int SILENT = -1;
  private static final List<Member> MEMBERS =
      List.of(
          member(1, Member.Role.VOTER),
          member(2, Member.Role.VOTER),
          member(3, Member.Role.VOTER),
          member(4, Member.Role.LEARNER));

  @Test
  void aMajorityOfTheVotersMustSupportTheLevel() {
    assertThat(mayRaise(10, 9, 9, 9)).isTrue();
    assertThat(mayRaise(10, 10, SILENT, SILENT)).isTrue();
    assertThat(mayRaise(10, SILENT, SILENT, 10)).isFalse();
  }

  @Test
  void aMemberOfAnOlderVersionStopsThisNodeEvenIfItHasNoVote() {
    assertThatThrownBy(() -> mayRaise(10, 10, 10, 8))
        .hasMessageContainingAll("node n4 runs a version before 0.6.0", "Stop all nodes");
    assertThatThrownBy(() -> mayRaise(10, 0, SILENT, SILENT)).hasMessageContaining("node n2");
  }

  private static boolean mayRaise(int... highestLevels) {
    Map<Long, ObserveNodeResponse> reports = new HashMap<>();
    for (int i = 0; i < highestLevels.length; i++) {
      if (highestLevels[i] != SILENT) {
        reports.put(
            MEMBERS.get(i).id(),
            ObserveNodeResponse.newBuilder().setMaxFeatureLevel(highestLevels[i]).build());
      }
    }
    return LevelRaise.mayRaise(MEMBERS, reports);
  }

  private static Member member(int number, Member.Role role) {
    String host = "n" + number;
    return new Member(host, "%016x".formatted(number), host + ":1", host + ":2", host + ":3", role);
  }
}
