package dev.trivet.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.backup.format.BackupOrder;
import dev.trivet.proto.backup.BackupSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The order of backups, and what the rules of retention make of it. */
final class BackupOrderTest {
  private final List<BackupSummary> stored = new ArrayList<>();

  @Test
  void aLaterBackupComesLastWhateverItsDateLogAndCluster() {
    add(backup("first", 100, 50));
    add(backup("ahead", 130, 60));
    add(backup("corrected", 101, 70));
    add(backup("from an image", 102, 55));
    add(backup("restored", 1, 5).setClusterId("new"));

    assertThat(order()).containsExactly("first", "ahead", "corrected", "from an image", "restored");
  }

  @Test
  void overlappingBackupsComeInTheOrderOfTheLog() {
    add(backup("second", 100, 20));
    for (BackupSummary.Builder slow : List.of(backup("first", 130, 10), backup("third", 70, 30))) {
      stored.add(BackupOrder.placed(slow.build(), List.of(), stored));
    }

    assertThat(order()).containsExactly("first", "second", "third");
  }

  @Test
  void backupsOfAnOlderVersionAreOrderedByTheirDates() {
    stored.add(backup("old", 100, 0).build());
    add(backup("new", 101, 10));
    stored.add(backup("old again", 102, 0).build());

    assertThat(order()).containsExactly("old", "new", "old again");
  }

  @Test
  void aDateInTheFutureIsPrunedInItsTurn() {
    add(backup("ahead", 130, 10));
    add(backup("monday", 100, 20));
    add(backup("tuesday", 101, 30));

    assertThat(new Retention(1, 0, 2, 0, 0).select(stored, List.of()))
        .containsOnly("monday", "tuesday");
  }

  @Test
  void theLastBackupWithStacksStaysWhileAllLaterOnesLackThem() {
    Retention lastOne = new Retention(1, 0, 0, 0, 0);
    add(backup("older", 100, 10).setServices(1));
    add(backup("with", 101, 20).setServices(1));
    add(backup("without", 102, 30).setLacksStacks(true));
    add(backup("still without", 103, 40).setLacksStacks(true));
    assertThat(lastOne.select(stored, List.of())).containsOnly("with", "still without");

    add(backup("no service left", 104, 50));
    assertThat(lastOne.select(stored, List.of())).containsOnly("no service left");
  }

  private static BackupSummary.Builder backup(String id, int day, long logIndex) {
    return BackupSummary.newBuilder()
        .setId(id)
        .setTakenMillis(Duration.ofDays(day).toMillis())
        .setLogIndex(logIndex);
  }

  private void add(BackupSummary.Builder backup) {
    stored.add(BackupOrder.placed(backup.build(), stored, List.of()));
  }

  private List<String> order() {
    return stored.stream().sorted(BackupOrder.OLDEST_FIRST).map(BackupSummary::getId).toList();
  }
}
