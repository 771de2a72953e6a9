package dev.trivet.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClusterChecksTest {
  private final MemberStatus.Builder member =
      MemberStatus.newBuilder().setName("n1").setMaxFeatureLevel(1);

  @Test
  void anOpenPeerPortFails() {
    assertThat(grades(1)).isEmpty();

    member.setIsPeerPortOpen(true);

    assertThat(grades(1)).containsExactly(Check.Grade.FAIL);
  }

  @Test
  void anUpgradeThatIsNotFinalizedWarns() {
    assertThat(grades(0)).containsExactly(Check.Grade.WARN);
  }

  private List<Check.Grade> grades(int level) {
    var status =
        ClusterStatusResponse.newBuilder().setFeatureLevel(level).addMembers(member).build();
    return ClusterChecks.ofStatus(status).stream().map(Check::grade).toList();
  }
}
