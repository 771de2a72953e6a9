package dev.trivet.api.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.console.Finding;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class NodeFindingsTest {
  private static final long NOW = 1_800_000_000_000L;

  private final MemberStatus.Builder n1 = member("n1");
  private final MemberStatus.Builder n2 = member("n2");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          19200 | 2161 | false |
          19200 | 2160 | false | WARNING The client certificate of n1 and n2 expires in 90 days
          24   | 8   | false |
          24   | 3   | false | WARNING The client certificate of n1 and n2 expires in 3 hours
          8760 | 72  | true  | WARNING The CA certificate of n1 and n2 expires in 3 days
          8760 | 0   | false | CRITICAL The client certificate of n1 and n2 has expired, so new connections fail
          """)
  void aCertificateIsReportedAtTheEndOfItsLifetime(
      int lifetimeHours, int hoursLeft, boolean isCa, String expected) {
    long end = NOW + Duration.ofHours(hoursLeft).toMillis();
    for (MemberStatus.Builder member : List.of(n1, n2)) {
      member
          .getConditionsBuilder()
          .addCertificatesBuilder()
          .setPort("client")
          .setIsCa(isCa)
          .setNotBeforeMillis(end - Duration.ofHours(lifetimeHours).toMillis())
          .setNotAfterMillis(end);
    }

    assertThat(findings())
        .map(finding -> finding.getLevel() + " " + finding.getText())
        .isEqualTo(Stream.ofNullable(expected).toList());
  }

  @Test
  void aStoreNearItsQuotaIsReportedUntilItsAlarmTakesOver() {
    n1.getConditionsBuilder().setStoreBytes(899).setStoreQuotaBytes(1000);
    n2.getConditionsBuilder().setStoreBytes(1 << 30);
    assertThat(findings()).isEmpty();

    n1.getConditionsBuilder().setStoreBytes(900);
    assertThat(findings()).map(Finding::getText).singleElement().asString().contains("of n1 has");

    n1.setHasSpaceAlarm(true);
    assertThat(findings()).isEmpty();
  }

  @Test
  void clocksMayDifferByAMinuteAndAMemberThatReportsNoneIsLeftOut() {
    n2.getConditionsBuilder().setClockMillis(NOW - 60_000);
    assertThat(findings()).isEmpty();

    n2.getConditionsBuilder().setClockMillis(NOW - 600_000);
    assertThat(findings().getFirst().getText())
        .startsWith("The clock of n1 is 10 minutes ahead of that of n2");

    n2.clearConditions();
    assertThat(findings()).isEmpty();
  }

  private List<Finding> findings() {
    return NodeFindings.of(List.of(n1.build(), n2.build()), NOW);
  }

  private static MemberStatus.Builder member(String name) {
    MemberStatus.Builder member = MemberStatus.newBuilder().setName(name);
    member.getConditionsBuilder().setClockMillis(NOW);
    return member;
  }
}
