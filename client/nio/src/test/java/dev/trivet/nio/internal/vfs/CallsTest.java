package dev.trivet.nio.internal.vfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.callers.Caller;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class CallsTest {
  private static final Duration SHORT = Duration.ofMillis(20);
  private static final Duration LONG = Duration.ofHours(1);

  private final Calls calls = new Calls();
  private final CountDownLatch outage = new CountDownLatch(1);
  private final List<String> events = new CopyOnWriteArrayList<>();

  @Test
  void onlyQueriesOvertakeAnAbandonedChangeAndOnlyReleasesOutliveTheirCallers() throws IOException {
    assertThatThrownBy(
            () -> calls.run(Calls.Kind.CHANGE, SHORT, _ -> stall(), _ -> events.add("undone")))
        .hasMessageContaining("may still take effect");
    assertThatThrownBy(() -> run(Calls.Kind.CHANGE, SHORT, "dropped"))
        .isInstanceOf(TrivetException.class);
    assertThatThrownBy(() -> run(Calls.Kind.RELEASE, SHORT, "released"))
        .isInstanceOf(TrivetException.class);

    run(Calls.Kind.QUERY, LONG, "query");
    outage.countDown();
    run(Calls.Kind.CHANGE, LONG, "later");

    assertThat(events).containsExactly("query", "stalled", "undone", "released", "later");
  }

  @Test
  void anInterruptEndsTheWaitAndDoesNotReachTheTask() throws IOException {
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> calls.run(Calls.Kind.CHANGE, LONG, _ -> stall(), _ -> {}))
        .isInstanceOf(InterruptedIOException.class);

    assertThat(Thread.interrupted()).isTrue();
    outage.countDown();
    run(Calls.Kind.CHANGE, LONG, "later");
    assertThat(events).containsExactly("stalled", "later");
  }

  @Test
  void beyondTheLimitCallsBehindAnOverdueRecallFailAndOthersGoOn() throws Exception {
    int limit = 256;
    int excess = 40;
    AtomicInteger failed = new AtomicInteger();
    List<Thread> callers = new ArrayList<>();
    for (int i = 0; i < limit + excess; i++) {
      callers.add(Thread.startVirtualThread(() -> failed.addAndGet(waitsInVain() ? 1 : 0)));
    }
    await().until(() -> failed.get() == excess);

    run(Calls.Kind.CHANGE, LONG, "unrelated");

    outage.countDown();
    for (Thread caller : callers) {
      caller.join();
    }
    assertThat(failed).hasValue(excess);
    assertThat(events).hasSize(limit + 1).startsWith("unrelated");
  }

  @Test
  void slowCallsLeaveRoomForOthers() throws IOException {
    for (int i = 0; i < 32; i++) {
      assertThatThrownBy(() -> calls.run(Calls.Kind.QUERY, SHORT, _ -> stall(), _ -> {}))
          .isInstanceOf(TrivetException.class);
    }

    run(Calls.Kind.CHANGE, LONG, "unrelated");

    assertThat(events).containsExactly("unrelated");
    outage.countDown();
  }

  private boolean waitsInVain() {
    Caller.Wait<Boolean> recall =
        () -> {
          IntStream.range(0, 5).forEach(_ -> Caller.recallContinues());
          return stall();
        };
    try {
      return !calls.run(Calls.Kind.QUERY, LONG, _ -> Caller.await(recall), _ -> {});
    } catch (IOException | TrivetException _) {
      return true;
    }
  }

  private boolean stall() throws InterruptedException {
    outage.await();
    return events.add("stalled");
  }

  private void run(Calls.Kind kind, Duration timeout, String event) throws IOException {
    calls.run(kind, timeout, _ -> events.add(event), _ -> {});
  }
}
