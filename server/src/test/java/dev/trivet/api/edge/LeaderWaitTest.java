package dev.trivet.api.edge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How many calls wait for the next leader. */
final class LeaderWaitTest {
  private static final int MANY = 1_200;

  @Test
  void aThousandSmallWritesWaitForALeaderAndNoMoreThanFitIntoMemoryOfLargeOnes() {
    assertThat(waiting(100)).isEqualTo(1_000);
    assertThat(waiting(1 << 20)).isBetween(50L, 64L);
  }

  /** How many of many writes the next leader acknowledges. */
  private static long waiting(int bytes) {
    LeaderWait leaderWait = new LeaderWait();
    CompletableFuture<String> next = new CompletableFuture<>();
    List<CompletableFuture<String>> answers =
        Stream.generate(() -> leaderWait.write(bytes, firstWithoutLeader(next)))
            .limit(MANY)
            .toList();
    next.complete("done");

    await().until(() -> answers.stream().allMatch(CompletableFuture::isDone));
    return answers.stream().filter(answer -> !answer.isCompletedExceptionally()).count();
  }

  /** A step that meets no leader, and another one when it is made again. */
  private static Supplier<CompletableFuture<String>> firstWithoutLeader(
      CompletableFuture<String> next) {
    return new Supplier<>() {
      private boolean isAgain;

      @Override
      public synchronized CompletableFuture<String> get() {
        if (isAgain) {
          return next;
        }
        isAgain = true;
        return CompletableFuture.failedFuture(ErrorCode.NO_LEADER.exception());
      }
    };
  }
}
