package dev.trivet.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A busy writer's entries, one a millisecond; each commits the one before. */
final class CommitNewsTest {
  private long now;
  private int entryBytes = 300;
  private final CommitNews news = new CommitNews(() -> now);

  /** How many of so many entries told of a new commit. */
  private int toldOf(long first, int entries) {
    int count = 0;
    long last = first - 1;
    for (long commit = first; commit < first + entries; commit++) {
      pass(1);
      long told = news.next(commit, entryBytes);
      assertThat(told).isBetween(last, commit);
      count += told > last ? 1 : 0;
      last = told;
    }
    return count;
  }

  private void pass(long millis) {
    now += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Test
  void commitsThatNobodyWaitsForAreToldSomeAtATime() {
    assertThat(toldOf(1, 100)).isBetween(9, 12);
  }

  @Test
  void largeEntriesDoNotPileUpAtAFollower() {
    entryBytes = 30_000;

    assertThat(toldOf(1, 100)).isEqualTo(100);
  }

  @Test
  void aFollowerWithWatchersHearsOfACommitWithTheNextEntry() {
    news.answered(true);

    assertThat(toldOf(1, 100)).isEqualTo(100);
  }

  @Test
  void whileSomebodyReadsAtAFollowerItHearsOfACommitWithTheNextEntry() {
    news.ask();

    assertThat(toldOf(1, 90)).isEqualTo(90);
  }

  @Test
  void theLastCommitOfABusyWriterIsToldThoughNoEntryFollows() {
    var _ = toldOf(1, 100);

    pass(21);

    assertThat(news.isLate(100)).isTrue();
    assertThat(news.next(100, 0)).isEqualTo(100);
    assertThat(news.isLate(100)).isFalse();
  }

  @Test
  void aWatcherOfTwoQuickWritesHearsOfTheSecondAtOnce() {
    news.answered(true);
    var _ = toldOf(1, 2);

    pass(6);

    assertThat(news.isLate(3)).isTrue();
  }

  @Test
  void whoWritesNowAndThenIsNotMadeToWait() {
    var _ = news.next(1, entryBytes);
    pass(500);
    var _ = news.next(1, entryBytes);

    assertThat(news.isLate(2)).isTrue();
  }
}
