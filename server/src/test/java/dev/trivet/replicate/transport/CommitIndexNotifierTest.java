package dev.trivet.replicate.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A busy writer's entries, one a millisecond; each commits the one before. */
final class CommitIndexNotifierTest {
  private long now;
  private int entryBytes = 300;
  private final CommitIndexNotifier commitIndexNotifier = new CommitIndexNotifier(() -> now);

  /** How many of these entries carried a new commit index. */
  private int toldOf(long first, int entries) {
    int count = 0;
    long last = first - 1;
    for (long commit = first; commit < first + entries; commit++) {
      pass(1);
      long sent = commitIndexNotifier.next(commit, entryBytes);
      assertThat(sent).isBetween(last, commit);
      count += sent > last ? 1 : 0;
      last = sent;
    }
    return count;
  }

  private void pass(long millis) {
    now += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Test
  void commitsWithoutWaitersAreSentInBatches() {
    assertThat(toldOf(1, 100)).isBetween(9, 12);
  }

  @Test
  void largeEntriesDoNotPileUpAtAFollower() {
    entryBytes = 30_000;

    assertThat(toldOf(1, 100)).isEqualTo(100);
  }

  @Test
  void aFollowerWithWatchersLearnsOfACommitWithTheNextEntry() {
    commitIndexNotifier.onResponse(true);

    assertThat(toldOf(1, 100)).isEqualTo(100);
  }

  @Test
  void aFollowerWithReadersLearnsOfACommitWithTheNextEntry() {
    commitIndexNotifier.ask();

    assertThat(toldOf(1, 90)).isEqualTo(90);
  }

  @Test
  void theLastCommitOfABusyWriterIsReportedThoughNoEntryFollows() {
    var _ = toldOf(1, 100);

    pass(21);

    assertThat(commitIndexNotifier.isLate(100)).isTrue();
    assertThat(commitIndexNotifier.next(100, 0)).isEqualTo(100);
    assertThat(commitIndexNotifier.isLate(100)).isFalse();
  }

  @Test
  void aWatcherOfTwoQuickWritesLearnsOfTheSecondAtOnce() {
    commitIndexNotifier.onResponse(true);
    var _ = toldOf(1, 2);

    pass(6);

    assertThat(commitIndexNotifier.isLate(3)).isTrue();
  }

  @Test
  void anOccasionalWriterIsNotDelayed() {
    var _ = commitIndexNotifier.next(1, entryBytes);
    pass(500);
    var _ = commitIndexNotifier.next(1, entryBytes);

    assertThat(commitIndexNotifier.isLate(2)).isTrue();
  }
}
