package dev.trivet.replicate.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RequestCoalescerTest {
  private final List<CompletableFuture<Integer>> questions = new ArrayList<>();
  private final Queue<Runnable> calls = new ArrayDeque<>();
  private final RequestCoalescer<Integer> requestCoalescer =
      new RequestCoalescer<>(
          () -> {
            CompletableFuture<Integer> question = new CompletableFuture<>();
            questions.add(question);
            return question;
          },
          calls::add);

  @Test
  void aCallerThatArrivesDuringARequestGetsTheNextResponse() {
    CompletableFuture<Integer> first = requestCoalescer.join();
    finishPass();
    CompletableFuture<Integer> second = requestCoalescer.join();
    CompletableFuture<Integer> third = requestCoalescer.join();
    finishPass();

    questions.getFirst().complete(1);

    assertThat(first).isCompletedWithValue(1);
    assertThat(second).isNotDone();
    assertThat(questions).hasSize(2);

    questions.getLast().complete(2);

    assertThat(second).isCompletedWithValue(2);
    assertThat(third).isCompletedWithValue(2);
  }

  @Test
  void aRequestThatCannotBeSentFailsOnlyItsOwnCallers() {
    var broken =
        new RequestCoalescer<Integer>(
            () -> {
              throw new IllegalStateException("no configuration yet");
            },
            Runnable::run);

    assertThat(broken.join()).isCompletedExceptionally();
    assertThat(broken.join()).isCompletedExceptionally();
  }

  @Test
  void theNextRoundStartsAfterAFailure() {
    CompletableFuture<Integer> first = requestCoalescer.join();
    finishPass();
    CompletableFuture<Integer> second = requestCoalescer.join();

    questions.getFirst().completeExceptionally(new IllegalStateException("silent"));

    assertThat(first).isCompletedExceptionally();
    assertThat(second).isNotDone();

    questions.getLast().complete(2);
    assertThat(second).isCompletedWithValue(2);
    assertThat(requestCoalescer.join()).isNotDone();
    finishPass();
    assertThat(questions).hasSize(3);
  }

  @Test
  void thoseWhoseRequestsAreReadInOnePassShareARound() {
    List<String> answered = new ArrayList<>();
    var _ = requestCoalescer.join().thenAccept(answer -> answered.add("first " + answer));
    var _ = requestCoalescer.join().thenAccept(answer -> answered.add("second " + answer));
    finishPass();

    questions.getFirst().complete(1);

    assertThat(answered).containsExactly("first 1", "second 1");
  }

  /** The thread has read all requests that have come. */
  private void finishPass() {
    while (!calls.isEmpty()) {
      calls.remove().run();
    }
  }
}
