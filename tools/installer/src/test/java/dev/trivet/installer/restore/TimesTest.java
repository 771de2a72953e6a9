package dev.trivet.installer.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.volumes.VolumeSnapshot;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TimesTest {
  private static final Clock CLOCK =
      Clock.fixed(Instant.parse("2027-01-10T06:00:00Z"), ZoneOffset.ofHours(2));

  @ParameterizedTest
  @CsvSource({
    "2027-01-09T14:00, 2027-01-09T12:00:00Z",
    "2027-01-09 14:00+01:00, 2027-01-09T13:00:00Z",
    "2027-01-09T14:00:02Z, 2027-01-09T14:00:02.999Z",
    "2027-01-09, 2027-01-08T22:00:00Z",
    "Yesterday, 2027-01-09T06:00:00Z",
    "3 hours ago, 2027-01-10T03:00:00Z"
  })
  void aTimeIsLocalUnlessItHasAnOffset(String text, Instant expected) {
    assertThat(Times.limitOf(text, CLOCK)).hasValue(expected);
  }

  @Test
  void aNameOrAnIdIsNoTimeAndAnImpossibleDateIsRejected() {
    assertThat(List.of("daily-2027-01-09-0000", "20270109T140000Z-0a1b2c3d", "20270109", ""))
        .noneMatch(Times::isTime);
    assertThatThrownBy(() -> Times.limitOf("2027-02-30", CLOCK))
        .hasMessageContaining("there is no time");
  }

  @Test
  void aSnapshotThatIsNamedLikeATimeIsMeantByThatName() {
    List<VolumeSnapshot> snapshots =
        List.of(
            snapshot("old", "2027-01-01"),
            snapshot("2027-01-05", "2027-01-06"),
            snapshot("new", "2027-01-10"));

    assertThat(Times.choose(snapshots, "2027-01-05", CLOCK)).hasValue(snapshots.get(1));
    assertThat(Times.choose(snapshots, "2027-01-04", CLOCK)).hasValue(snapshots.get(0));
    assertThat(Times.choose(snapshots, "latest", CLOCK)).hasValue(snapshots.get(2));
    assertThat(Times.choose(snapshots, "2026-01-01", CLOCK)).isEmpty();
  }

  private static VolumeSnapshot snapshot(String name, String day) {
    return VolumeSnapshot.newBuilder()
        .setName(name)
        .setCreatedMillis(Instant.parse(day + "T00:00:00Z").toEpochMilli())
        .build();
  }
}
