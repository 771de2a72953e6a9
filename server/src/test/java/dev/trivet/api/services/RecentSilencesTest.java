package dev.trivet.api.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.services.SilenceReport;
import org.junit.jupiter.api.Test;

final class RecentSilencesTest {
  private static final SilenceReport SILENT =
      SilenceReport.newBuilder().setServerId("n1").putSilentMillis("n3", 6_000).build();
  private static final SilenceReport QUESTION =
      SilenceReport.newBuilder().setServerId("n2").build();

  private long nanos;
  private final RecentSilences silences = new RecentSilences(() -> nanos);

  @Test
  void theReportOfAManagerThatHasDiedExpires() {
    assertThat(silences.exchange(SILENT).getOthersList()).isEmpty();
    nanos += RecentSilences.VALID.toNanos();
    assertThat(silences.exchange(QUESTION).getOthersList()).containsExactly(SILENT);
    nanos++;
    assertThat(silences.exchange(QUESTION).getOthersList()).isEmpty();
  }

  @Test
  void aManagerWithdrawsItsReport() {
    var _ = silences.exchange(SILENT);
    var _ = silences.exchange(SILENT.toBuilder().clearSilentMillis().build());

    assertThat(silences.exchange(QUESTION).getOthersList()).isEmpty();
  }
}
