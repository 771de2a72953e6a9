package dev.trivet.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.Inbox;
import dev.trivet.errors.ErrorCode;
import io.grpc.Context;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How reads share the memory for their responses. */
@Timeout(60)
final class ResponseMemoryBudgetTest {
  private static final long ALL_BYTES = 8 * ResponseMemoryBudget.SMALL_BYTES;
  private static final long LARGE_BYTES = 5 * ResponseMemoryBudget.SMALL_BYTES;
  private static final int READERS = 8;

  private final ResponseMemoryBudget responseMemoryBudget = new ResponseMemoryBudget(ALL_BYTES);
  private final CountDownLatch begun = new CountDownLatch(READERS);
  private final AtomicLong inUse = new AtomicLong();
  private final AtomicLong mostInUse = new AtomicLong();

  @Test
  void largeResponsesStayWithinTheBudgetAndAreAllSent() throws Exception {
    List<Inbox<String>> answers =
        IntStream.range(0, READERS).mapToObj(_ -> new Inbox<String>()).toList();
    List<Thread> readers =
        answers.stream()
            .map(inbox -> Thread.ofVirtual().start(() -> answer(inbox, this::largeAnswer)))
            .toList();
    for (Thread reader : readers) {
      reader.join();
    }

    assertThat(answers).allMatch(Inbox::isCompleted);
    assertThat(mostInUse.get()).isPositive().isLessThanOrEqualTo(ALL_BYTES);
  }

  @Test
  void aResponseLargerThanTheBudgetIsRejectedAndItsMemoryReleased() {
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() ->
              answer(
                  new Inbox<>(),
                  _ -> {
                    throw ErrorCode.RESPONSE_TOO_LARGE.exception();
                  }))
          .hasMessage(ErrorCode.RESPONSE_TOO_LARGE.text());
    }
  }

  /** Each read holds its memory until all have requested theirs, so that the demands overlap. */
  private String largeAnswer(long maxBytes) {
    if (maxBytes < LARGE_BYTES) {
      if (maxBytes == ResponseMemoryBudget.SMALL_BYTES) {
        begun.countDown();
      }
      throw ErrorCode.RESPONSE_TOO_LARGE.exception();
    }
    long now = inUse.addAndGet(maxBytes);
    mostInUse.accumulateAndGet(now, Math::max);
    Uninterruptibles.awaitUninterruptibly(begun);
    inUse.addAndGet(-maxBytes);
    return "large";
  }

  /** A call that is over as soon as it has its response. */
  private void answer(Inbox<String> inbox, LongFunction<String> work) {
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      responseMemoryBudget.respond(
          inbox,
          call,
          maxBytes -> {
            String answer = work.apply(maxBytes);
            call.cancel(null);
            return answer;
          });
    }
  }
}
