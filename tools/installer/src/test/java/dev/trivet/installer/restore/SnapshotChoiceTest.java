package dev.trivet.installer.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.definitions.SavedSwarm;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The stack has the volumes "db" and "files". It had only "db" when "old" was saved. */
final class SnapshotChoiceTest {
  private final SnapshotChoice choice =
      new SnapshotChoice(
          List.of("db", "files"),
          Map.of(
              "db",
              Map.of("old", 10L, "hourly", 20L, "again", 30L, "split", 40L, "alone", 50L),
              "files",
              Map.of("hourly", 20L, "again", 30L, "split", 41L)),
          List.of(record("old", 10), record("again", 5)));

  @Test
  void aTimeChoosesOnlyAmongCompleteStatesOfOneInstant() {
    assertThat(choice.all()).map(SavedState::name).containsExactly("old", "hourly", "again");
    assertThat(choice.newest(Instant.ofEpochMilli(29))).map(SavedState::name).hasValue("hourly");
    assertThat(choice.newest(Instant.ofEpochMilli(9))).isEmpty();
  }

  @Test
  void savedServicesBelongOnlyToTheSnapshotsThatWereTakenWithThem() {
    assertThat(choice.named("old", false).volumes()).containsExactly("db");
    assertThat(choice.named("old", false).services()).isNotNull();
    assertThat(choice.named("again", false).services()).isNull();
  }

  @Test
  void snapshotsOfDifferentInstantsAreCombinedOnlyOnRequest() {
    assertThatThrownBy(() -> choice.named("split", false))
        .hasMessageContaining("not of one instant");
    assertThat(choice.named("split", true).volumes()).containsExactly("db", "files");
    assertThatThrownBy(() -> choice.named("alone", true))
        .hasMessageContaining("files has no snapshot 'alone'");
  }

  private static StackRecord record(String name, long takenMillis) {
    return new StackRecord(
        StackRecord.Kind.SNAPSHOT,
        "shop",
        name,
        takenMillis,
        Map.of("db", 1L),
        SavedSwarm.getDefaultInstance());
  }
}
