package dev.trivet.client.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SnapshotSchedulesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "hourly=24,weekly=4",
        "weekly=4 hourly=24 daily=0",
        " Hourly = 24, WEEKLY: 4,\r\n"
      })
  void spacesCaseAndOrderDoNotMatter(String text) {
    assertThat(SnapshotSchedules.format(SnapshotSchedules.parse(text)))
        .isEqualTo("hourly=24,weekly=4");
  }

  @Test
  void monthsAreAPeriod() {
    assertThat(SnapshotSchedules.parse("monthly=12").getMonthly()).isEqualTo(12);
    assertThat(SnapshotSchedules.format(SnapshotSchedules.parse("Monthly: 2, daily=1")))
        .isEqualTo("daily=1,monthly=2");
  }

  @Test
  void noneIsTheEmptySchedule() {
    assertThat(SnapshotSchedules.format(SnapshotSchedules.parse("None"))).isEqualTo("none");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "24",
        "daily",
        "daily=-1",
        "daily=7d",
        "daily=1,daily=2",
        "daily=1,yearly=2",
        "daily=99999999999"
      })
  void anythingElseIsRejectedWithAnExample(String text) {
    assertThatThrownBy(() -> SnapshotSchedules.parse(text)).hasMessageContaining("hourly=24");
  }
}
